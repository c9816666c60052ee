<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="4" failures="0" errors="0">
    <testsuite name="faults on reference" tests="4" disabled="0" errors="0" failures="0" time="10.623">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 700 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=majority, n=3, r=2, w=2"/>
            <property name="faults" value="isolate n3 and pause n2 after 500ms for 300ms for 2 s; kill the leader for 1 s"/>
            <property name="command" value="splitbrain run run/faults-reference/20270109T023344"/>
        </properties>
        <testcase name="linearizable" classname="faults on reference" time="10.623">
            <system-out>700 operations on 75 keys
reproduce: splitbrain run run/faults-reference/20270109T023344</system-out>
        </testcase>
        <testcase name="durable" classname="faults on reference" time="10.623">
            <system-out>no loss in the final reads after 217 writes
reproduce: splitbrain run run/faults-reference/20270109T023344</system-out>
        </testcase>
        <testcase name="error-free" classname="faults on reference" time="10.623">
            <system-out>no error pattern matched in 3 logs
reproduce: splitbrain run run/faults-reference/20270109T023344</system-out>
        </testcase>
        <testcase name="verdict" classname="faults on reference" time="10.623">
            <system-out>no CAP verdict: no partition healed before the run&apos;s other faults
reproduce: splitbrain run run/faults-reference/20270109T023344</system-out>
        </testcase>
    </testsuite>
</testsuites>
