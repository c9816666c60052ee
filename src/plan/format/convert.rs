//! Conversions between a [`Plan`] and a `RunSpec`. Each names every field, so that a new field of the spec
//! does not compile until it is stored.

use splitbrain_checkers::history::Name;
use splitbrain_spec::format::{decode_types, encode_types, to_phases, to_specs};
use splitbrain_spec::{
    NO_DRIVER, NodeRole, NodeSpec, Overrides, RunRequest, RunSpec, Site, TargetSpec, WorkloadSpec,
};

use super::extras::{Extras, NodeExtras, driver_section};
use super::load::StoredLoad;
use super::{NodePlan, Plan, Target, Workload, implied};

/// Malformed extras count as absent. Reading `plan.yaml` rejects them before.
impl From<&Plan> for RunSpec {
    fn from(Plan { request, seed, workload, target }: &Plan) -> RunSpec {
        let Extras {
            fail_fast,
            for_hunt,
            await_recovery,
            command,
            data,
            load,
            load_flags,
            decisions,
            sql,
            shell,
            network,
            latency,
            tolerance,
            tolerance_flags,
            workloads,
            about: _,
            replication: _,
            traits: _,
            admin: _,
            no_primary: _,
            services: _,
            containers: _,
            survey: _,
            applications: _,
            stack: _,
            errors: _,
            hooks: _,
            config: _,
            options,
            versions: _,
        } = Extras::of(target).unwrap_or_default();
        let mut workload = WorkloadSpec::from(workload);
        let load = load.resolve(&request.workload, &mut workload.phases);
        let mut spec = RunSpec {
            request: RunRequest {
                overrides: Overrides { latency, ..load_flags },
                tolerance: tolerance_flags,
                ..request.into()
            },
            seed: *seed,
            workload: WorkloadSpec {
                data,
                load,
                network,
                await_recovery,
                config: options,
                sql,
                shell,
                tolerance,
                members: workloads.into_iter().map(Into::into).collect(),
                ..workload
            },
            target: target.into(),
            decisions: Default::default(),
            command,
            fail_fast,
            for_hunt,
            member: None,
        };
        spec.decisions = decisions.unwrap_or_else(|| implied::decisions(&spec));
        if !spec.decisions.watches_replicas {
            spec.target.replication = super::replication::implied(&spec.target);
        }
        if !spec.decisions.awaits_evidence && super::replication::fails_over(&spec.target) {
            spec.target.traits.failover = Some(true);
        }
        spec
    }
}

/// Leaves out what the name of the workload implies, so that an old plan gains no extras.
impl From<&RunSpec> for Plan {
    fn from(spec: &RunSpec) -> Plan {
        plan_with(spec, |extras| {
            extras.decisions.take_if(|it| *it == implied::decisions(spec));
            extras.load.omit_implied(&spec.request.workload);
        })
    }
}

/// The plan for `plan.yaml`, which does not depend on the name of the workload.
pub(super) fn explicit_plan(spec: &RunSpec) -> Plan {
    plan_with(spec, |_| {})
}

fn plan_with(spec: &RunSpec, shorten: impl FnOnce(&mut Extras)) -> Plan {
    let RunSpec {
        request,
        seed,
        workload,
        target,
        decisions,
        command,
        fail_fast,
        for_hunt,
        member: _,
    } = spec;
    let (workload, extras) = split_workload(workload);
    let mut extras = Extras {
        decisions: Some(decisions.clone()),
        command: command.clone(),
        load_flags: Overrides { latency: None, ..request.overrides.clone() },
        tolerance_flags: request.tolerance.clone(),
        latency: request.overrides.latency.clone(),
        fail_fast: *fail_fast,
        for_hunt: *for_hunt,
        ..extras
    };
    shorten(&mut extras);
    Plan { request: request.into(), seed: *seed, workload, target: target_with(target, extras) }
}

impl From<&Workload> for WorkloadSpec {
    fn from(workload: &Workload) -> WorkloadSpec {
        let Workload {
            name,
            data_type,
            promise,
            operations,
            keys,
            writes_per_key,
            transaction,
            hold,
            clients,
            rate,
            timeout,
            checks,
            phases,
            expect,
        } = workload.clone();
        WorkloadSpec {
            name,
            data_type: splitbrain_workload::find(data_type.name).expect("a built-in type"),
            promise,
            operations,
            keys,
            writes_per_key,
            transaction,
            hold,
            clients,
            rate,
            timeout,
            checks,
            phases: to_specs(&phases),
            expect: expect.iter().map(Into::into).collect(),
            data: Default::default(),
            load: Default::default(),
            await_recovery: false,
            network: Default::default(),
            config: Vec::new(),
            sql: None,
            shell: None,
            members: Vec::new(),
            tolerance: Default::default(),
        }
    }
}

/// Without the fields that a plan stores among its extras.
impl From<&WorkloadSpec> for Workload {
    fn from(spec: &WorkloadSpec) -> Workload {
        split_workload(spec).0
    }
}

pub(super) fn split_workload(spec: &WorkloadSpec) -> (Workload, Extras) {
    let WorkloadSpec {
        name,
        data_type,
        promise,
        operations,
        keys,
        writes_per_key,
        transaction,
        hold,
        clients,
        rate,
        timeout,
        checks,
        phases,
        expect,
        data,
        load,
        await_recovery,
        config,
        sql,
        shell,
        network,
        tolerance,
        members,
    } = spec.clone();
    let (phases, expect) = (to_phases(&phases), expect.iter().map(Into::into).collect());
    (
        Workload {
            name,
            data_type: data_type.info(),
            promise,
            operations,
            keys,
            writes_per_key,
            transaction,
            hold,
            clients,
            rate,
            timeout,
            checks,
            phases,
            expect,
        },
        Extras {
            data,
            load: StoredLoad::new(load, spec),
            network,
            await_recovery,
            options: config,
            tolerance,
            sql,
            shell,
            workloads: members.into_iter().map(Into::into).collect(),
            ..Extras::default()
        },
    )
}

impl From<&Target> for TargetSpec {
    fn from(target: &Target) -> TargetSpec {
        let Extras {
            about,
            admin,
            no_primary,
            services,
            containers,
            survey,
            applications,
            stack,
            errors,
            hooks,
            config,
            versions,
            replication,
            traits,
            ..
        } = Extras::of(target).unwrap_or_default();
        let node = |stored: &NodePlan| {
            let mut node = match services.get(&stored.name).cloned() {
                Some(NodeExtras { role, roles, service, beside, daemons, pod, api_server }) => {
                    let site = pod.map(Site::Pod).or(api_server.map(Site::ApiServer));
                    let site = site.unwrap_or_else(|| (&stored.site).into());
                    NodeSpec { role, roles, service, beside, daemons, site, ..stored.into() }
                }
                None => stored.into(),
            };
            if let Site::Sandbox(server) = &mut node.site {
                server.container = containers.get(&node.name).cloned();
            }
            node
        };
        let Target {
            name,
            folder,
            driver,
            second_ip,
            clients,
            settings,
            operations,
            version,
            in_turn,
            prepare,
            listens,
            failover_allowance,
            warm_up,
            sysctl,
            driver_config: _,
            nodes,
            types,
            needs,
        } = target.clone();
        TargetSpec {
            name,
            about,
            folder,
            driver: Some(driver).filter(|driver| driver != NO_DRIVER),
            second_ip,
            clients,
            settings,
            operations,
            version,
            in_turn,
            prepare,
            listens,
            failover_allowance,
            warm_up,
            sysctl,
            driver_config: driver_section(target),
            nodes: nodes.iter().map(node).collect(),
            survey,
            applications,
            stack,
            errors,
            hooks,
            config,
            versions,
            replication,
            traits,
            types: decode_types(&types),
            needs: needs.iter().map(Into::into).collect(),
            admin,
            no_primary,
            adopts_table: false,
        }
    }
}

impl From<&TargetSpec> for Target {
    fn from(spec: &TargetSpec) -> Target {
        target_with(spec, Extras::default())
    }
}

fn target_with(spec: &TargetSpec, extras: Extras) -> Target {
    let TargetSpec {
        name,
        about,
        folder,
        driver,
        second_ip,
        clients,
        settings,
        operations,
        version,
        in_turn,
        prepare,
        listens,
        failover_allowance,
        warm_up,
        sysctl,
        driver_config,
        nodes,
        types,
        needs,
        admin,
        no_primary,
        survey,
        applications,
        adopts_table: _,
        stack,
        errors,
        hooks,
        config,
        versions,
        replication,
        traits,
    } = spec.clone();
    let services = nodes.all().iter().filter_map(node_extras).collect();
    let container = |node: &NodeSpec| Some((node.name.clone(), node.site.container()?.clone()));
    let containers = nodes.all().iter().filter_map(container).collect();
    Target {
        name,
        folder,
        driver: driver.unwrap_or_else(|| NO_DRIVER.into()),
        second_ip,
        clients,
        settings,
        operations,
        version,
        in_turn,
        prepare,
        listens,
        failover_allowance,
        warm_up,
        sysctl,
        driver_config: Extras {
            about,
            admin,
            no_primary,
            services,
            containers,
            survey,
            applications,
            stack,
            errors,
            hooks,
            config,
            versions,
            replication,
            traits,
            ..extras
        }
        .stored_with(driver_config),
        nodes: nodes.all().iter().map(Into::into).collect(),
        types: encode_types(&types),
        needs: needs.iter().map(Into::into).collect(),
    }
}

fn node_extras(
    NodeSpec { name, role, roles, service, beside, daemons, site, .. }: &NodeSpec,
) -> Option<(Name, NodeExtras)> {
    let is_plain = *role == NodeRole::Database
        && roles.is_none()
        && service.is_none()
        && beside.is_empty()
        && daemons.is_empty();
    let api_server = if let Site::ApiServer(site) = site { Some(site.clone()) } else { None };
    let extras = NodeExtras {
        role: *role,
        roles: *roles,
        service: service.clone(),
        beside: beside.clone(),
        daemons: daemons.clone(),
        pod: site.pod().cloned(),
        api_server,
    };
    (!is_plain).then(|| (name.clone(), extras))
}

impl From<&NodePlan> for NodeSpec {
    fn from(NodePlan { name, ip, port, site }: &NodePlan) -> NodeSpec {
        NodeSpec::database(name.clone(), *ip, *port, site.into())
    }
}

impl From<&NodeSpec> for NodePlan {
    fn from(
        NodeSpec { name, ip, port, site, role: _, roles: _, service: _, beside: _, daemons: _ }: &NodeSpec,
    ) -> NodePlan {
        NodePlan { name: name.clone(), ip: *ip, port: *port, site: site.into() }
    }
}
