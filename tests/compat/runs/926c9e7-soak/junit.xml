<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="3" failures="0" errors="0">
    <testsuite name="passes on reference" tests="3" disabled="0" errors="0" failures="0" time="14.177">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 0:00:14, with 190 operations and 2 faults"/>
            <property name="metrics.downtime.is_lower_bound" value="false"/>
            <property name="metrics.downtime.seconds" value="0.596031504"/>
            <property name="command" value="splitbrain run soak/passes-reference/20270109T020823"/>
            <property name="caveat" value="Of 14 keys from earlier rounds, 100 % were read again, and 100 % in the last check."/>
            <property name="caveat" value="Only `retained` spans rounds. Session and real-time order across keys are checked per round."/>
            <property name="caveat" value="busy host: latency and downtime are inflated (in 2 of 2 rounds, such as round 1)"/>
        </properties>
        <testcase name="round 1" classname="passes on reference" time="7.432">
            <system-out>no violations in 92 operations
caveat: Of 14 keys from earlier rounds, 100 % were read again, and 100 % in the last check.
caveat: Only `retained` spans rounds. Session and real-time order across keys are checked per round.
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T020823/rounds/1</system-out>
        </testcase>
        <testcase name="round 2" classname="passes on reference" time="6.717">
            <system-out>no violations in 98 operations
caveat: Of 14 keys from earlier rounds, 100 % were read again, and 100 % in the last check.
caveat: Only `retained` spans rounds. Session and real-time order across keys are checked per round.
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T020823/rounds/2</system-out>
        </testcase>
        <testcase name="all rounds" classname="passes on reference" time="14.177">
            <system-out>no violations in 0:00:14, with 190 operations and 2 faults
Round 1 → 2: memory 37 MB → 37 MB at n1, p50 18.3 ms → 13.1 ms, p99 104 ms → 122 ms, errors 0 % → 0 %
caveat: Of 14 keys from earlier rounds, 100 % were read again, and 100 % in the last check.
caveat: Only `retained` spans rounds. Session and real-time order across keys are checked per round.
caveat: busy host: latency and downtime are inflated (in 2 of 2 rounds, such as round 1)
reproduce: splitbrain run soak/passes-reference/20270109T020823</system-out>
        </testcase>
    </testsuite>
</testsuites>
