<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="5" failures="0" errors="0">
    <testsuite name="clock-jump on reference" tests="5" disabled="0" errors="0" failures="0" time="8.985">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 377 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=majority, n=3, r=2, w=2"/>
            <property name="faults" value="isolate the leader until another node acknowledges a write, plus 2s and clock jump -60s on the leader until the other faults end for 11 s"/>
            <property name="metrics.downtime.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.fault" value="1"/>
            <property name="metrics.downtime.reads.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.reads.longest_outage_seconds" value="0.708699358"/>
            <property name="metrics.downtime.reads.seconds" value="0.708699358"/>
            <property name="metrics.downtime.seconds" value="0.708699358"/>
            <property name="metrics.downtime.writes.is_lower_bound" value="false"/>
            <property name="metrics.downtime.writes.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.writes.longest_outage_seconds" value="0.0"/>
            <property name="metrics.downtime.writes.seconds" value="0.0"/>
            <property name="metrics.failover.is_lower_bound" value="false"/>
            <property name="metrics.failover.seconds" value="1.781494256"/>
            <property name="metrics.healthy.p50_seconds" value="0.026992164"/>
            <property name="metrics.healthy.p99_seconds" value="0.052540913"/>
            <property name="command" value="splitbrain run audit/clock-jump --target reference --rate 30 --seed 1"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="clock-jump on reference" time="8.985">
            <system-out>377 operations on 40 keys
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-jump --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="convergent" classname="clock-jump on reference" time="8.985">
            <system-out>all nodes agreed on 40 keys within 136 ms (sampled)
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-jump --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="durable" classname="clock-jump on reference" time="8.985">
            <system-out>no loss in the final reads after 84 writes
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-jump --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="error-free" classname="clock-jump on reference" time="8.985">
            <system-out>no error pattern matched in 3 logs
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-jump --target reference --rate 30 --seed 1</system-out>
        </testcase>
        <testcase name="verdict" classname="clock-jump on reference" time="8.985">
            <system-out>no CAP verdict: no partition healed before the run&apos;s other faults
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run audit/clock-jump --target reference --rate 30 --seed 1</system-out>
        </testcase>
    </testsuite>
</testsuites>
