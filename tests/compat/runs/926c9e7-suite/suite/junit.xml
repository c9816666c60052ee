<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="7" failures="1" errors="0">
    <testsuite name="passes.yaml: passes on reference" tests="4" disabled="0" errors="0" failures="0" time="7.375">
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
        <testcase name="linearizable" classname="passes_yaml: passes on reference" time="7.375">
            <system-out>107 operations on 15 keys
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/passes-reference/20270109T020752</system-out>
        </testcase>
        <testcase name="durable" classname="passes_yaml: passes on reference" time="7.375">
            <system-out>no loss in the final reads after 51 writes
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/passes-reference/20270109T020752</system-out>
        </testcase>
        <testcase name="error-free" classname="passes_yaml: passes on reference" time="7.375">
            <system-out>no error pattern matched in 1 log
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/passes-reference/20270109T020752</system-out>
        </testcase>
        <testcase name="verdict" classname="passes_yaml: passes on reference" time="7.375">
            <system-out>no CAP verdict: the run had no partition
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/passes-reference/20270109T020752</system-out>
        </testcase>
    </testsuite>
    <testsuite name="fails.yaml: fails on reference" tests="3" disabled="0" errors="0" failures="1" time="17.068">
        <properties>
            <property name="outcome" value="fail"/>
            <property name="headline" value="stale reads at n2 and n3, up to 2.8 s old"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=primary-async, n=3, r=2, w=2"/>
            <property name="faults" value="isolate n3 for 2 s"/>
            <property name="metrics.downtime.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.fault" value="1"/>
            <property name="metrics.downtime.reads.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.reads.longest_outage_seconds" value="0.62196159"/>
            <property name="metrics.downtime.reads.seconds" value="0.62196159"/>
            <property name="metrics.downtime.seconds" value="0.62196159"/>
            <property name="metrics.downtime.writes.is_lower_bound" value="false"/>
            <property name="metrics.downtime.writes.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.writes.longest_outage_seconds" value="0.0"/>
            <property name="metrics.downtime.writes.seconds" value="0.0"/>
            <property name="metrics.healthy.p50_seconds" value="0.454044986"/>
            <property name="metrics.healthy.p99_seconds" value="0.454044986"/>
            <property name="command" value="splitbrain run suite/fails-reference/20270109T020801"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="fails_yaml: fails on reference" time="17.068">
            <failure message="stale reads at n2 and n3, up to 2.8 s old" type="invalid">stale reads at n2 and n3, up to 2.8 s old
Stale read: r -&gt; 10 at n3 began 2.412 s after w(15) at n1 was acknowledged. By then 10 had been overwritten, because w(10) at n1 completed before w(15) began.
n1 w(10) 3.629 s to 3.836 s
n1 w(15) 3.836 s to 4.027 s
n3 r -&gt; 10 6.439 s to 6.791 s
cause: A setting: This design serves reads from the local replica.
fix: `mode` is `primary-async`; `majority` prevents these stale reads. The price: a minority serves no reads.
source: targets/reference/README.md#modes
next: splitbrain run ./suite/fails-reference/20270109T020801 --set mode=majority
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/fails-reference/20270109T020801</failure>
            <system-out>2 of 20 keys
Stale read: r -&gt; 10 at n3 began 2.412 s after w(15) at n1 was acknowledged. By then 10 had been overwritten, because w(10) at n1 completed before w(15) began.
n1 w(10) 3.629 s to 3.836 s
n1 w(15) 3.836 s to 4.027 s
n3 r -&gt; 10 6.439 s to 6.791 s
cause: A setting: This design serves reads from the local replica.
fix: `mode` is `primary-async`; `majority` prevents these stale reads. The price: a minority serves no reads.
source: targets/reference/README.md#modes
next: splitbrain run ./suite/fails-reference/20270109T020801 --set mode=majority
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/fails-reference/20270109T020801</system-out>
        </testcase>
        <testcase name="error-free" classname="fails_yaml: fails on reference" time="17.068">
            <system-out>no error pattern matched in 3 logs
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/fails-reference/20270109T020801</system-out>
        </testcase>
        <testcase name="verdict" classname="fails_yaml: fails on reference" time="17.068">
            <system-out>no CAP verdict: in partition isolate n3, the partition was too short to be judged: the failover allowance (3 s) and the latency bound (1.5 s) leave 0 s to measure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run suite/fails-reference/20270109T020801</system-out>
        </testcase>
    </testsuite>
</testsuites>
