<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="4" failures="1" errors="2">
    <testsuite name="fails on reference" tests="4" disabled="0" errors="2" failures="1" time="2.822">
        <properties>
            <property name="outcome" value="fail"/>
            <property name="headline" value="stale reads at n3, up to 247 ms old"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=primary-async, n=3, r=2, w=2"/>
            <property name="faults" value="isolate n3 for 2 s"/>
            <property name="command" value="splitbrain run hunt/hunt/20270109T023413/fails-reference/20270109T023413"/>
            <property name="caveat" value="`settle: 10s` is added for the final reads"/>
            <property name="caveat" value="the run stopped at its first failure"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="fails on reference" time="2.822">
            <failure message="stale reads at n3, up to 247 ms old" type="invalid">stale reads at n3, up to 247 ms old
Stale read: r -&gt; 7 at n3 began 246.9 ms after w(9) at n1 was acknowledged. By then 7 had been overwritten, because w(7) at n1 completed before w(9) began.
n1 w(7) 2.117 s to 2.131 s
n1 w(9) 2.190 s to 2.194 s
n3 r -&gt; 7 2.441 s to 2.446 s
caveat: `settle: 10s` is added for the final reads
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T023413/fails-reference/20270109T023413</failure>
            <system-out>2 of 13 keys
Stale read: r -&gt; 7 at n3 began 246.9 ms after w(9) at n1 was acknowledged. By then 7 had been overwritten, because w(7) at n1 completed before w(9) began.
n1 w(7) 2.117 s to 2.131 s
n1 w(9) 2.190 s to 2.194 s
n3 r -&gt; 7 2.441 s to 2.446 s
caveat: `settle: 10s` is added for the final reads
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T023413/fails-reference/20270109T023413</system-out>
        </testcase>
        <testcase name="error-free" classname="fails on reference" time="2.822">
            <error message="the run stopped at its first failure (no violation until then)" type="unknown">the run stopped at its first failure (no violation until then)
fix: run again, and let it finish
caveat: `settle: 10s` is added for the final reads
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T023413/fails-reference/20270109T023413</error>
            <system-out>the run stopped at its first failure (no violation until then)
caveat: `settle: 10s` is added for the final reads
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T023413/fails-reference/20270109T023413</system-out>
        </testcase>
        <testcase name="verdict" classname="fails on reference" time="2.822">
            <system-out>no CAP verdict: the run stopped at its first failure
caveat: `settle: 10s` is added for the final reads
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T023413/fails-reference/20270109T023413</system-out>
        </testcase>
        <testcase name="complete" classname="fails on reference" time="2.822">
            <error message="the run stopped at its first failure" type="unknown">the run stopped at its first failure
fix: run again, and let it finish
caveat: `settle: 10s` is added for the final reads
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T023413/fails-reference/20270109T023413</error>
            <system-out>caveat: `settle: 10s` is added for the final reads
caveat: the run stopped at its first failure
caveat: busy host: latency and downtime are inflated
reproduce: splitbrain run hunt/hunt/20270109T023413/fails-reference/20270109T023413</system-out>
        </testcase>
    </testsuite>
</testsuites>
