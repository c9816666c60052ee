<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="3" failures="0" errors="0">
    <testsuite name="audit of reference" tests="3" disabled="1" errors="0" failures="0" time="26.000">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 2 schedules"/>
            <property name="tested" value="3 episodes, 1 leader change and 1,022 operations in 26 s"/>
            <property name="seed" value="1"/>
            <property name="command" value="splitbrain audit --target reference --only clock --rate 30 --seed 1"/>
            <property name="caveat" value="busy host: latency and downtime are inflated (in 2 of 2 schedules, such as clock-skew)"/>
        </properties>
        <testcase name="clock/clock-skew" classname="audit of reference" time="15.000">
            <system-out>report: clock-skew-reference/20270109T023442/report.html
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-skew --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="clock/clock-jump" classname="audit of reference" time="9.000">
            <system-out>report: clock-jump-reference/20270109T023458/report.html
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-jump --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="verdict" classname="audit of reference" time="26.000">
            <skipped message="not measured: the network class was not selected"/>
            <system-out>not measured: the network class was not selected
caveat: busy host: latency and downtime are inflated (in 2 of 2 schedules, such as clock-skew)
reproduce: splitbrain audit --target reference --only clock --rate 30 --seed 1</system-out>
        </testcase>
    </testsuite>
</testsuites>
