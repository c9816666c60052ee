<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="3" failures="0" errors="0">
    <testsuite name="passes on reference" tests="3" disabled="0" errors="0" failures="0" time="9.754">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 0:00:10, with 142 operations and 2 faults"/>
            <property name="command" value="splitbrain run soak/passes-reference/20270103T091746"/>
            <property name="caveat" value="Of 2 keys from earlier rounds, 100 % were read again, and 100 % in the last check."/>
            <property name="caveat" value="Only `retained` spans rounds. Session and real-time order across keys are checked per round."/>
        </properties>
        <testcase name="round 1" classname="passes on reference">
            <system-out>no violations in 68 operations</system-out>
        </testcase>
        <testcase name="round 2" classname="passes on reference">
            <system-out>no violations in 74 operations</system-out>
        </testcase>
        <testcase name="all rounds" classname="passes on reference">
            <system-out>no violations in 0:00:10, with 142 operations and 2 faults</system-out>
        </testcase>
    </testsuite>
</testsuites>
