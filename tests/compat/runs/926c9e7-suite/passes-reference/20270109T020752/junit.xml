<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="4" failures="0" errors="0">
    <testsuite name="passes on reference" tests="4" disabled="0" errors="0" failures="0" time="7.375">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 107 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=single, n=3, r=2, w=2"/>
            <property name="faults" value="pause n1 for 500 ms"/>
            <property name="metrics.downtime.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.fault" value="1"/>
            <property name="metrics.downtime.reads.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.reads.longest_outage_seconds" value="0.829655731"/>
            <property name="metrics.downtime.reads.seconds" value="1.601954275"/>
            <property name="metrics.downtime.seconds" value="1.601954275"/>
            <property name="metrics.downtime.writes.fault" value="1"/>
            <property name="metrics.downtime.writes.is_lower_bound" value="false"/>
            <property name="metrics.downtime.writes.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.writes.longest_outage_seconds" value="0.758515707"/>
            <property name="metrics.downtime.writes.seconds" value="1.017961046"/>
            <property name="metrics.healthy.p50_seconds" value="0.042122249"/>
            <property name="metrics.healthy.p99_seconds" value="0.078761981"/>
            <property name="command" value="splitbrain run suite/passes-reference/20270109T020752"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="passes on reference" time="7.375">
            <system-out>107 operations on 15 keys
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/passes-reference/20270109T020752</system-out>
        </testcase>
        <testcase name="durable" classname="passes on reference" time="7.375">
            <system-out>no loss in the final reads after 51 writes
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/passes-reference/20270109T020752</system-out>
        </testcase>
        <testcase name="error-free" classname="passes on reference" time="7.375">
            <system-out>no error pattern matched in 1 log
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/passes-reference/20270109T020752</system-out>
        </testcase>
        <testcase name="verdict" classname="passes on reference" time="7.375">
            <system-out>no CAP verdict: the run had no partition
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/passes-reference/20270109T020752</system-out>
        </testcase>
    </testsuite>
</testsuites>
