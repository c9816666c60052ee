<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="7" failures="1" errors="0">
    <testsuite name="passes.yaml: passes on reference" tests="4" disabled="0" errors="0" failures="0" time="4.830">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 92 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=single, n=3, r=2, w=2"/>
            <property name="faults" value="pause n1 for 500 ms"/>
            <property name="command" value="splitbrain run suite/passes-reference/20270109T023356"/>
        </properties>
        <testcase name="linearizable" classname="passes.yaml: passes on reference" time="4.830">
            <system-out>92 operations on 14 keys
reproduce: splitbrain run suite/passes-reference/20270109T023356</system-out>
        </testcase>
        <testcase name="durable" classname="passes.yaml: passes on reference" time="4.830">
            <system-out>no loss in the final reads after 43 writes
reproduce: splitbrain run suite/passes-reference/20270109T023356</system-out>
        </testcase>
        <testcase name="error-free" classname="passes.yaml: passes on reference" time="4.830">
            <system-out>no error pattern matched in 1 log
reproduce: splitbrain run suite/passes-reference/20270109T023356</system-out>
        </testcase>
        <testcase name="verdict" classname="passes.yaml: passes on reference" time="4.830">
            <system-out>no CAP verdict: the run had no partition
reproduce: splitbrain run suite/passes-reference/20270109T023356</system-out>
        </testcase>
    </testsuite>
    <testsuite name="fails.yaml: fails on reference" tests="3" disabled="0" errors="0" failures="1" time="5.940">
        <properties>
            <property name="outcome" value="fail"/>
            <property name="headline" value="stale reads at n3, up to 1.86 s old"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=primary-async, n=3, r=2, w=2"/>
            <property name="faults" value="isolate n3 for 2 s"/>
            <property name="command" value="splitbrain run suite/fails-reference/20270109T023356"/>
            <property name="caveat" value="`settle: 10s` is added for the final reads"/>
        </properties>
        <testcase name="linearizable" classname="fails.yaml: fails on reference" time="5.940">
            <failure message="stale reads at n3, up to 1.86 s old" type="invalid">stale reads at n3, up to 1.86 s old
Stale read: r -&gt; 6 at n3 began 1.864 s after w(9) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(9) began.
n2 w(6) 2.088 s to 2.120 s
n1 w(9) 2.165 s to 2.174 s
n3 r -&gt; 6 4.039 s to 4.042 s
caveat: `settle: 10s` is added for the final reads
reproduce: splitbrain run suite/fails-reference/20270109T023356</failure>
            <system-out>2 of 16 keys
Stale read: r -&gt; 6 at n3 began 1.864 s after w(9) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(9) began.
n2 w(6) 2.088 s to 2.120 s
n1 w(9) 2.165 s to 2.174 s
n3 r -&gt; 6 4.039 s to 4.042 s
caveat: `settle: 10s` is added for the final reads
reproduce: splitbrain run suite/fails-reference/20270109T023356</system-out>
        </testcase>
        <testcase name="error-free" classname="fails.yaml: fails on reference" time="5.940">
            <system-out>no error pattern matched in 3 logs
caveat: `settle: 10s` is added for the final reads
reproduce: splitbrain run suite/fails-reference/20270109T023356</system-out>
        </testcase>
        <testcase name="verdict" classname="fails.yaml: fails on reference" time="5.940">
            <system-out>no CAP verdict: in partition isolate n3, the partition was too short to be judged: the failover allowance (3 s) and the latency bound (1 s) leave 0 s to measure
caveat: `settle: 10s` is added for the final reads
reproduce: splitbrain run suite/fails-reference/20270109T023356</system-out>
        </testcase>
    </testsuite>
</testsuites>
