<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="2" failures="2" errors="0">
    <testsuite name="hunt of reference" tests="2" disabled="0" errors="0" failures="2" time="3.708">
        <properties>
            <property name="outcome" value="fail"/>
            <property name="headline" value="1 finding: Stale read: r -&gt; 7 at n3 began 246.9 ms after w(9) at n1 was acknowledged. By then 7 had been overwritten, because w(7) at n1 completed before w(9) began."/>
            <property name="seed" value="1"/>
            <property name="command" value="splitbrain hunt fails.yaml --for 10s --seed 1 --at-once 1 --results results --no-shrink"/>
            <property name="caveat" value="`settle: 10s` is added for the final reads"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="finding 1" classname="hunt of reference" time="3.708">
            <failure message="Stale read: r -&gt; 7 at n3 began 246.9 ms after w(9) at n1 was acknowledged. By then 7 had been overwritten, because w(7) at n1 completed before w(9) began." type="invalid">Stale read: r -&gt; 7 at n3 began 246.9 ms after w(9) at n1 was acknowledged. By then 7 had been overwritten, because w(7) at n1 completed before w(9) began.
1 fault, 3 nodes, 1 client per node, 2 keys. It failed once and was not run again. A replay that passes does not confirm a fix.
caveat: `settle: 10s` is added for the final reads
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T023413/found.yaml --seed 1 --for-hunt --fail-fast</failure>
            <system-out>1 fault, 3 nodes, 1 client per node, 2 keys. It failed once and was not run again. A replay that passes does not confirm a fix.
caveat: `settle: 10s` is added for the final reads
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T023413/found.yaml --seed 1 --for-hunt --fail-fast</system-out>
        </testcase>
        <testcase name="search" classname="hunt of reference" time="3.708">
            <failure message="1 finding: Stale read: r -&gt; 7 at n3 began 246.9 ms after w(9) at n1 was acknowledged. By then 7 had been overwritten, because w(7) at n1 completed before w(9) began." type="invalid">1 finding: Stale read: r -&gt; 7 at n3 began 246.9 ms after w(9) at n1 was acknowledged. By then 7 had been overwritten, because w(7) at n1 completed before w(9) began.
caveat: `settle: 10s` is added for the final reads
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain hunt fails.yaml --for 10s --seed 1 --at-once 1 --results results --no-shrink</failure>
            <system-out>1 finding: Stale read: r -&gt; 7 at n3 began 246.9 ms after w(9) at n1 was acknowledged. By then 7 had been overwritten, because w(7) at n1 completed before w(9) began.
caveat: `settle: 10s` is added for the final reads
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain hunt fails.yaml --for 10s --seed 1 --at-once 1 --results results --no-shrink</system-out>
        </testcase>
    </testsuite>
</testsuites>
