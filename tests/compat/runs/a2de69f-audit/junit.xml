<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="3" failures="0" errors="0">
    <testsuite name="audit of reference" tests="3" disabled="1" errors="0" failures="0" time="23.000">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 2 schedules"/>
            <property name="tested" value="3 episodes, 1 leader change and 777 operations in 23 s"/>
            <property name="seed" value="1"/>
            <property name="command" value="splitbrain audit --target reference --only clock --rate 30 --seed 1"/>
        </properties>
        <testcase name="clock/clock-skew" classname="audit of reference">
            <system-out>report: clock-skew-reference/20270103T091814/report.html
reproduce: splitbrain run audit/clock-skew --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="clock/clock-jump" classname="audit of reference">
            <system-out>report: clock-jump-reference/20270103T091828/report.html
reproduce: splitbrain run audit/clock-jump --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="verdict" classname="audit of reference">
            <skipped/>
            <system-out>not measured: the network class was not selected</system-out>
        </testcase>
    </testsuite>
</testsuites>
