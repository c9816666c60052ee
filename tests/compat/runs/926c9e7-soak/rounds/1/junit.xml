<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="4" failures="0" errors="0">
    <testsuite name="passes on reference" tests="4" disabled="0" errors="0" failures="0" time="7.103">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 92 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=single, n=3, r=2, w=2"/>
            <property name="faults" value="pause n1 for 500 ms"/>
            <property name="metrics.downtime.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.fault" value="1"/>
            <property name="metrics.downtime.reads.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.reads.longest_outage_seconds" value="0.596031504"/>
            <property name="metrics.downtime.reads.seconds" value="0.596031504"/>
            <property name="metrics.downtime.seconds" value="0.596031504"/>
            <property name="metrics.downtime.writes.fault" value="1"/>
            <property name="metrics.downtime.writes.is_lower_bound" value="false"/>
            <property name="metrics.downtime.writes.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.writes.longest_outage_seconds" value="0.553689424"/>
            <property name="metrics.downtime.writes.seconds" value="0.553689424"/>
            <property name="metrics.healthy.p50_seconds" value="0.040066367"/>
            <property name="metrics.healthy.p99_seconds" value="0.128386217"/>
            <property name="command" value="splitbrain run soak/passes-reference/20270109T020823/rounds/1"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="passes on reference" time="7.103">
            <system-out>92 operations on 14 keys
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T020823/rounds/1</system-out>
        </testcase>
        <testcase name="durable" classname="passes on reference" time="7.103">
            <system-out>no loss in the final reads after 42 writes
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T020823/rounds/1</system-out>
        </testcase>
        <testcase name="error-free" classname="passes on reference" time="7.103">
            <system-out>no error pattern matched in 1 log
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T020823/rounds/1</system-out>
        </testcase>
        <testcase name="verdict" classname="passes on reference" time="7.103">
            <system-out>no CAP verdict: the run had no partition
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run soak/passes-reference/20270109T020823/rounds/1</system-out>
        </testcase>
    </testsuite>
</testsuites>
