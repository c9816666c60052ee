<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="5" failures="0" errors="0">
    <testsuite name="passes on reference" tests="5" disabled="0" errors="0" failures="0" time="4.964">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 104 operations"/>
            <property name="seed" value="2359561649"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=single, n=3, r=2, w=2"/>
            <property name="faults" value="pause n1 for 500 ms"/>
            <property name="command" value="splitbrain run soak/passes-reference/20270109T023402/rounds/2"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="passes on reference" time="4.964">
            <system-out>104 operations on 17 keys
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/2</system-out>
        </testcase>
        <testcase name="durable" classname="passes on reference" time="4.964">
            <system-out>no loss in the final reads after 51 writes
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/2</system-out>
        </testcase>
        <testcase name="retained" classname="passes on reference" time="4.964">
            <system-out>no change in 14 keys of earlier rounds
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/2</system-out>
        </testcase>
        <testcase name="error-free" classname="passes on reference" time="4.964">
            <system-out>no error pattern matched in 1 log
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/2</system-out>
        </testcase>
        <testcase name="verdict" classname="passes on reference" time="4.964">
            <system-out>no CAP verdict: the run had no partition
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/2</system-out>
        </testcase>
    </testsuite>
</testsuites>
