<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="5" failures="0" errors="0">
    <testsuite name="clock-skew on reference" tests="5" disabled="0" errors="0" failures="0" time="13.192">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 521 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=majority, n=3, r=2, w=2"/>
            <property name="faults" value="clock jump -1s on a random follower for 3 s; clock jump 1s on the leader for 3 s"/>
            <property name="command" value="splitbrain run audit/clock-skew --target reference --rate 30 --seed 1"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="clock-skew on reference">
            <system-out>521 operations on 38 keys</system-out>
        </testcase>
        <testcase name="convergent" classname="clock-skew on reference">
            <system-out>all nodes agreed on 38 keys within 137 ms (13 timed)</system-out>
        </testcase>
        <testcase name="durable" classname="clock-skew on reference">
            <system-out>no loss in the final reads after 153 writes</system-out>
        </testcase>
        <testcase name="error-free" classname="clock-skew on reference">
            <system-out>no error pattern matched in 3 logs</system-out>
        </testcase>
        <testcase name="verdict" classname="clock-skew on reference">
            <system-out>no CAP verdict: the run had no partition</system-out>
        </testcase>
    </testsuite>
</testsuites>
