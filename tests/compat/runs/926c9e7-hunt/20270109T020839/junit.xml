<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="2" failures="2" errors="0">
    <testsuite name="hunt of reference" tests="2" disabled="0" errors="0" failures="2" time="26.873">
        <properties>
            <property name="outcome" value="fail"/>
            <property name="headline" value="1 finding: Stale read: r -&gt; 6 at n3 began 1.794 s after w(22) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(22) began."/>
            <property name="seed" value="1"/>
            <property name="command" value="splitbrain hunt fails.yaml --for 10s --seed 1 --at-once 1 --results results --no-shrink"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="finding 1" classname="hunt of reference" time="26.873">
            <failure message="Stale read: r -&gt; 6 at n3 began 1.794 s after w(22) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(22) began." type="invalid">Stale read: r -&gt; 6 at n3 began 1.794 s after w(22) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(22) began.
1 fault, 3 nodes, 1 client per node, 2 keys. It failed once and was not run again. A replay that passes does not confirm a fix.
cause: A setting: This design serves reads from the local replica.
fix: `mode` is `primary-async`; `majority` prevents these stale reads. The price: a minority serves no reads.
source: targets/reference/README.md#modes
next: splitbrain run ./hunt/hunt/20270109T020839/fails-reference/20270109T020840 --set mode=majority
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T020839/found.yaml --seed 1 --for-hunt --fail-fast</failure>
            <system-out>1 fault, 3 nodes, 1 client per node, 2 keys. It failed once and was not run again. A replay that passes does not confirm a fix.
cause: A setting: This design serves reads from the local replica.
fix: `mode` is `primary-async`; `majority` prevents these stale reads. The price: a minority serves no reads.
source: targets/reference/README.md#modes
next: splitbrain run ./hunt/hunt/20270109T020839/fails-reference/20270109T020840 --set mode=majority
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T020839/found.yaml --seed 1 --for-hunt --fail-fast</system-out>
        </testcase>
        <testcase name="search" classname="hunt of reference" time="26.873">
            <failure message="1 finding: Stale read: r -&gt; 6 at n3 began 1.794 s after w(22) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(22) began." type="invalid">1 finding: Stale read: r -&gt; 6 at n3 began 1.794 s after w(22) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(22) began.
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain hunt fails.yaml --for 10s --seed 1 --at-once 1 --results results --no-shrink</failure>
            <system-out>1 finding: Stale read: r -&gt; 6 at n3 began 1.794 s after w(22) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(22) began.
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain hunt fails.yaml --for 10s --seed 1 --at-once 1 --results results --no-shrink</system-out>
        </testcase>
    </testsuite>
</testsuites>
