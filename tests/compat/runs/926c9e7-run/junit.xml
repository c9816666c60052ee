<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="4" failures="0" errors="0">
    <testsuite name="faults on reference" tests="4" disabled="0" errors="0" failures="0" time="57.377">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 1,055 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=majority, n=3, r=2, w=2"/>
            <property name="faults" value="isolate n3 and pause n2 after 500ms for 300ms for 2 s; kill the leader for 1 s"/>
            <property name="metrics.downtime.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.fault" value="2"/>
            <property name="metrics.downtime.reads.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.reads.longest_outage_seconds" value="2.994211058"/>
            <property name="metrics.downtime.reads.seconds" value="3.7004287529999997"/>
            <property name="metrics.downtime.seconds" value="3.7004287529999997"/>
            <property name="metrics.downtime.writes.fault" value="2"/>
            <property name="metrics.downtime.writes.is_lower_bound" value="false"/>
            <property name="metrics.downtime.writes.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.writes.longest_outage_seconds" value="3.2087149090000002"/>
            <property name="metrics.downtime.writes.seconds" value="3.478808972"/>
            <property name="metrics.failover.is_lower_bound" value="true"/>
            <property name="metrics.failover.seconds" value="1.117395883"/>
            <property name="metrics.healthy.p50_seconds" value="0.12234163"/>
            <property name="metrics.healthy.p99_seconds" value="0.255442005"/>
            <property name="command" value="splitbrain run run/faults-reference/20270109T020647"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="faults on reference" time="57.377">
            <system-out>1,055 operations on 85 keys
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run run/faults-reference/20270109T020647</system-out>
        </testcase>
        <testcase name="durable" classname="faults on reference" time="57.377">
            <system-out>no loss in the final reads after 290 writes
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run run/faults-reference/20270109T020647</system-out>
        </testcase>
        <testcase name="error-free" classname="faults on reference" time="57.377">
            <system-out>no error pattern matched in 3 logs
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run run/faults-reference/20270109T020647</system-out>
        </testcase>
        <testcase name="verdict" classname="faults on reference" time="57.377">
            <system-out>no CAP verdict: no partition healed before the run&apos;s other faults
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run run/faults-reference/20270109T020647</system-out>
        </testcase>
    </testsuite>
</testsuites>
