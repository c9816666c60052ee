<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="4" failures="0" errors="0">
    <testsuite name="passes on reference" tests="4" disabled="0" errors="0" failures="0" time="4.819">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 92 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=single, n=3, r=2, w=2"/>
            <property name="faults" value="pause n1 for 500 ms"/>
            <property name="command" value="splitbrain run soak/passes-reference/20270109T023402/rounds/1"/>
        </properties>
        <testcase name="linearizable" classname="passes on reference" time="4.819">
            <system-out>92 operations on 14 keys
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/1</system-out>
        </testcase>
        <testcase name="durable" classname="passes on reference" time="4.819">
            <system-out>no loss in the final reads after 43 writes
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/1</system-out>
        </testcase>
        <testcase name="error-free" classname="passes on reference" time="4.819">
            <system-out>no error pattern matched in 1 log
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/1</system-out>
        </testcase>
        <testcase name="verdict" classname="passes on reference" time="4.819">
            <system-out>no CAP verdict: the run had no partition
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/1</system-out>
        </testcase>
    </testsuite>
</testsuites>
