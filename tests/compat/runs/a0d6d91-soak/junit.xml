<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="3" failures="0" errors="0">
    <testsuite name="passes on reference" tests="3" disabled="0" errors="0" failures="0" time="9.838">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 0:00:10, with 196 operations and 2 faults"/>
            <property name="command" value="splitbrain run soak/passes-reference/20270109T023402"/>
            <property name="caveat" value="Of 14 keys from earlier rounds, 100 % were read again, and 100 % in the last check."/>
            <property name="caveat" value="Only `retained` spans rounds. Session and real-time order across keys are checked per round."/>
            <property name="caveat" value="busy host: latency and downtime are inflated (round 2)"/>
        </properties>
        <testcase name="round 1" classname="passes on reference" time="4.835">
            <system-out>no violations in 92 operations
caveat: Of 14 keys from earlier rounds, 100 % were read again, and 100 % in the last check.
caveat: Only `retained` spans rounds. Session and real-time order across keys are checked per round.
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/1</system-out>
        </testcase>
        <testcase name="round 2" classname="passes on reference" time="4.993">
            <system-out>no violations in 104 operations
caveat: Of 14 keys from earlier rounds, 100 % were read again, and 100 % in the last check.
caveat: Only `retained` spans rounds. Session and real-time order across keys are checked per round.
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T023402/rounds/2</system-out>
        </testcase>
        <testcase name="all rounds" classname="passes on reference" time="9.838">
            <system-out>no violations in 0:00:10, with 196 operations and 2 faults
Round 1 → 2: memory 40 MB → 40 MB at n1, p50 1.76 ms → 2.49 ms, p99 6.07 ms → 18.2 ms, errors 0 % → 0 %
caveat: Of 14 keys from earlier rounds, 100 % were read again, and 100 % in the last check.
caveat: Only `retained` spans rounds. Session and real-time order across keys are checked per round.
caveat: busy host: latency and downtime are inflated (round 2)
reproduce: splitbrain run soak/passes-reference/20270109T023402</system-out>
        </testcase>
    </testsuite>
</testsuites>
