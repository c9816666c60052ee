<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="5" failures="0" errors="0">
    <testsuite name="passes on reference" tests="5" disabled="0" errors="0" failures="0" time="4.857">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 74 operations"/>
            <property name="seed" value="2359561649"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=single, n=3, r=2, w=2"/>
            <property name="faults" value="pause n1 for 500 ms"/>
            <property name="command" value="splitbrain run soak/passes-reference/20270103T091746/rounds/2"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="passes on reference">
            <system-out>74 operations on 2 keys</system-out>
        </testcase>
        <testcase name="durable" classname="passes on reference">
            <system-out>no loss in the final reads after 36 writes</system-out>
        </testcase>
        <testcase name="retained" classname="passes on reference">
            <system-out>no change in 2 keys of earlier rounds</system-out>
        </testcase>
        <testcase name="error-free" classname="passes on reference">
            <system-out>no error pattern matched in 1 log</system-out>
        </testcase>
        <testcase name="verdict" classname="passes on reference">
            <system-out>no CAP verdict: the run had no partition</system-out>
        </testcase>
    </testsuite>
</testsuites>
