<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="4" failures="1" errors="2">
    <testsuite name="fails on reference" tests="4" disabled="0" errors="2" failures="1" time="21.231">
        <properties>
            <property name="outcome" value="fail"/>
            <property name="headline" value="stale reads at n3, up to 1.79 s old"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=primary-async, n=3, r=2, w=2"/>
            <property name="faults" value="isolate n3 for 2 s"/>
            <property name="metrics.downtime.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.at_most_seconds" value="15.914341556"/>
            <property name="metrics.downtime.reads.fault" value="1"/>
            <property name="metrics.downtime.reads.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.reads.longest_outage_seconds" value="2.807418735"/>
            <property name="metrics.downtime.reads.seconds" value="4.332767939"/>
            <property name="metrics.downtime.seconds" value="4.332767939"/>
            <property name="metrics.downtime.writes.at_most_seconds" value="16.007335951"/>
            <property name="metrics.downtime.writes.fault" value="1"/>
            <property name="metrics.downtime.writes.is_lower_bound" value="false"/>
            <property name="metrics.downtime.writes.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.writes.longest_outage_seconds" value="2.018036465"/>
            <property name="metrics.downtime.writes.seconds" value="4.030318535"/>
            <property name="metrics.failover.is_lower_bound" value="true"/>
            <property name="metrics.failover.seconds" value="5.071226367"/>
            <property name="metrics.healthy.p50_seconds" value="1.465291775"/>
            <property name="metrics.healthy.p99_seconds" value="1.465291775"/>
            <property name="command" value="splitbrain run hunt/hunt/20270109T020839/fails-reference/20270109T020840"/>
            <property name="caveat" value="the run stopped at its first failure"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="fails on reference" time="21.231">
            <failure message="stale reads at n3, up to 1.79 s old" type="invalid">stale reads at n3, up to 1.79 s old
Stale read: r -&gt; 6 at n3 began 1.794 s after w(22) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(22) began.
n2 w(6) 4.783 s to 8.137 s
n1 w(22) 10.601 s to 13.092 s
n3 r -&gt; 6 14.885 s to 16.844 s
cause: A setting: This design serves reads from the local replica.
fix: `mode` is `primary-async`; `majority` prevents these stale reads. The price: a minority serves no reads.
source: targets/reference/README.md#modes
next: splitbrain run ./hunt/hunt/20270109T020839/fails-reference/20270109T020840 --set mode=majority
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T020839/fails-reference/20270109T020840</failure>
            <system-out>1 of 11 keys
Stale read: r -&gt; 6 at n3 began 1.794 s after w(22) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(22) began.
n2 w(6) 4.783 s to 8.137 s
n1 w(22) 10.601 s to 13.092 s
n3 r -&gt; 6 14.885 s to 16.844 s
cause: A setting: This design serves reads from the local replica.
fix: `mode` is `primary-async`; `majority` prevents these stale reads. The price: a minority serves no reads.
source: targets/reference/README.md#modes
next: splitbrain run ./hunt/hunt/20270109T020839/fails-reference/20270109T020840 --set mode=majority
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T020839/fails-reference/20270109T020840</system-out>
        </testcase>
        <testcase name="error-free" classname="fails on reference" time="21.231">
            <error message="the run stopped at its first failure (no violation until then)" type="unknown">the run stopped at its first failure (no violation until then)
fix: run again, and let it finish
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T020839/fails-reference/20270109T020840</error>
            <system-out>the run stopped at its first failure (no violation until then)
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T020839/fails-reference/20270109T020840</system-out>
        </testcase>
        <testcase name="verdict" classname="fails on reference" time="21.231">
            <system-out>no CAP verdict: the run stopped at its first failure
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T020839/fails-reference/20270109T020840</system-out>
        </testcase>
        <testcase name="complete" classname="fails on reference" time="21.231">
            <error message="the run stopped at its first failure" type="unknown">the run stopped at its first failure
fix: run again, and let it finish
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T020839/fails-reference/20270109T020840</error>
            <system-out>caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T020839/fails-reference/20270109T020840</system-out>
        </testcase>
    </testsuite>
</testsuites>
