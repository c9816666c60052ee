<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="5" failures="0" errors="0">
    <testsuite name="clock-skew on reference" tests="5" disabled="0" errors="0" failures="0" time="14.024">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 724 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=majority, n=3, r=2, w=2"/>
            <property name="faults" value="clock jump -1s on a random follower for 3 s; clock jump 1s on the leader for 3 s"/>
            <property name="command" value="splitbrain run audit/clock-skew --target reference --rate 30 --seed 1"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="clock-skew on reference" time="14.024">
            <system-out>724 operations on 87 keys
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-skew --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="convergent" classname="clock-skew on reference" time="14.024">
            <system-out>all nodes agreed on 87 keys within 166 ms (sampled)
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-skew --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="durable" classname="clock-skew on reference" time="14.024">
            <system-out>no loss in the final reads after 209 writes
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-skew --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="error-free" classname="clock-skew on reference" time="14.024">
            <system-out>no error pattern matched in 3 logs
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-skew --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="verdict" classname="clock-skew on reference" time="14.024">
            <system-out>no CAP verdict: the run had no partition
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-skew --target reference --rate 30 --seed 1</system-out>
        </testcase>
    </testsuite>
</testsuites>
