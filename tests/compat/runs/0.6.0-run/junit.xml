<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="splitbrain" tests="6" failures="0" errors="0">
    <testsuite name="faults on reference" tests="6" disabled="0" errors="0" failures="0" time="9.066">
        <properties>
            <property name="outcome" value="pass"/>
            <property name="headline" value="no violations in 690 operations"/>
            <property name="seed" value="1"/>
            <property name="settings" value="bug=none, find-by=address, log=quiet, mode=majority, n=3, r=2, w=2"/>
            <property name="faults" value="isolate n3 for 3 s; power-cut n2 for 500 ms"/>
            <property name="metrics.downtime.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.fault" value="2"/>
            <property name="metrics.downtime.reads.is_lower_bound" value="false"/>
            <property name="metrics.downtime.reads.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.reads.longest_outage_seconds" value="0.373327941"/>
            <property name="metrics.downtime.reads.seconds" value="0.373327941"/>
            <property name="metrics.downtime.seconds" value="0.484288177"/>
            <property name="metrics.downtime.writes.fault" value="2"/>
            <property name="metrics.downtime.writes.is_lower_bound" value="false"/>
            <property name="metrics.downtime.writes.is_of_some_keys" value="false"/>
            <property name="metrics.downtime.writes.longest_outage_seconds" value="0.484288177"/>
            <property name="metrics.downtime.writes.seconds" value="0.484288177"/>
            <property name="metrics.failover.is_lower_bound" value="true"/>
            <property name="metrics.failover.seconds" value="0.534447331"/>
            <property name="metrics.healthy.p50_seconds" value="0.004664083"/>
            <property name="metrics.healthy.p99_seconds" value="0.031947988"/>
            <property name="command" value="splitbrain run results/faults-reference/20270110T025242"/>
            <property name="caveat" value="agreement was not judged after fault 1 (`isolate n3`), so the next fault may have repaired a divergence."/>
        </properties>
        <testcase name="linearizable" classname="faults on reference" time="9.066">
            <system-out>690 operations on 84 keys
caveat: agreement was not judged after fault 1 (`isolate n3`), so the next fault may have repaired a divergence.
reproduce: splitbrain run results/faults-reference/20270110T025242</system-out>
        </testcase>
        <testcase name="eventual" classname="faults on reference" time="9.066">
            <system-out>all nodes agreed on 84 keys within 206 ms (sampled)
caveat: agreement was not judged after fault 1 (`isolate n3`), so the next fault may have repaired a divergence.
reproduce: splitbrain run results/faults-reference/20270110T025242</system-out>
        </testcase>
        <testcase name="durable" classname="faults on reference" time="9.066">
            <system-out>no loss in the final reads after 241 writes
caveat: agreement was not judged after fault 1 (`isolate n3`), so the next fault may have repaired a divergence.
reproduce: splitbrain run results/faults-reference/20270110T025242</system-out>
        </testcase>
        <testcase name="crash-states" classname="faults on reference" time="9.066">
            <system-out>10 of 41 states, at 8 of 8 crash points
caveat: agreement was not judged after fault 1 (`isolate n3`), so the next fault may have repaired a divergence.
reproduce: splitbrain run results/faults-reference/20270110T025242</system-out>
        </testcase>
        <testcase name="error-free" classname="faults on reference" time="9.066">
            <system-out>no error pattern matched in 3 logs
caveat: agreement was not judged after fault 1 (`isolate n3`), so the next fault may have repaired a divergence.
reproduce: splitbrain run results/faults-reference/20270110T025242</system-out>
        </testcase>
        <testcase name="verdict" classname="faults on reference" time="9.066">
            <system-out>no CAP verdict: in partition isolate n3, the partition was too short to be judged: the failover allowance (3 s) and the latency bound (1 s) leave 0 s to measure
caveat: agreement was not judged after fault 1 (`isolate n3`), so the next fault may have repaired a divergence.
reproduce: splitbrain run results/faults-reference/20270110T025242</system-out>
        </testcase>
    </testsuite>
</testsuites>
