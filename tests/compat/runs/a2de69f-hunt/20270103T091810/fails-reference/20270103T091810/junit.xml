<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="4" failures="1" errors="2">
    <testsuite name="fails on reference" tests="4" disabled="0" errors="2" failures="1" time="2.854">
        <properties>
            <property name="outcome" value="fail"/>
            <property name="headline" value="stale reads at n3, up to 261 ms old"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=primary-async, n=3, r=2, w=2"/>
            <property name="faults" value="isolate n3 for 2 s"/>
            <property name="command" value="splitbrain run hunt/hunt/20270103T091810/fails-reference/20270103T091810"/>
            <property name="caveat" value="the run stopped at its first failure"/>
            <property name="caveat" value="busy host: latency and downtime are inflated"/>
        </properties>
        <testcase name="linearizable" classname="fails on reference">
            <failure message="stale reads at n3, up to 261 ms old" type="invalid">Stale read: r -&gt; 7 at n3 began 261.2 ms after w(9) at n1 was acknowledged. By then 7 had been overwritten, because w(7) at n1 completed before w(9) began.
n1 w(7) 2.164 s to 2.199 s
n1 w(9) 2.223 s to 2.224 s
n3 r -&gt; 7 2.486 s to 2.487 s</failure>
            <system-out>2 of 2 keys</system-out>
        </testcase>
        <testcase name="error-free" classname="fails on reference">
            <error message="the run stopped at its first failure (no violation until then)" type="unknown">fix: run again, and let it finish</error>
            <system-out>the run stopped at its first failure (no violation until then)</system-out>
        </testcase>
        <testcase name="verdict" classname="fails on reference">
            <system-out>no CAP verdict: the run stopped at its first failure</system-out>
        </testcase>
        <testcase name="complete" classname="fails on reference">
            <error message="the run stopped at its first failure" type="unknown">fix: run again, and let it finish</error>
        </testcase>
    </testsuite>
</testsuites>
