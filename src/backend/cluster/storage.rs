//! Creates what the nodes keep their files on: simulated disks, and the layers and volumes of containers.
//! All of it exists before the first node starts, because one node can mount another's volume.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;

use splitbrain_checkers::history::Name;
use splitbrain_faults::Needs;
use splitbrain_sandbox::container::{
    Blanks, Container, Layer, MountPoint, engine_files, name_files,
};
use splitbrain_sandbox::data_paths::{SHARED, backing_of, data_of};
use splitbrain_sandbox::ids::Ids;
use splitbrain_sandbox::image::{Config, Graft, Image, Tree, User};
use splitbrain_sandbox::{Network, NodeDisk, PrivateTmp, SharedDisk, image};
use splitbrain_spec::{
    ContainerSpec, Mount, MountOptions, MountSource, NodeRole, NodeSpec, TargetSpec,
};
use splitbrain_support::error::HarnessFault;
use splitbrain_support::screen::{inform, warn};

use super::Reporting;
use super::container::{DATA, NodeContainer};
use super::volumes::{self, Member, Origin, Placed, Placement};

/// The storage of the nodes that have not started yet.
pub struct Storage(BTreeMap<Name, NodeStorage>);

#[derive(Default)]
pub struct NodeStorage {
    pub disk: Option<NodeDisk>,
    pub container: Option<Arc<NodeContainer>>,
}

impl Storage {
    /// The users, directories and mounts of the nodes' containers are taken literally.
    pub async fn create(
        nodes: &[NodeSpec],
        need: Needs,
        network: &Network,
        reporting: &Reporting,
    ) -> Result<Storage, HarnessFault> {
        let mut storage = Storage(BTreeMap::new());
        let created = async {
            for (number, node) in (0..).zip(nodes).filter(|_| need.disk) {
                if node.site.container().is_none() {
                    let (name, behind) = (&node.name, backing_of(&node.name));
                    let disk = NodeDisk::mount(&data_of(name), &behind, number).await;
                    let disk = monitored(name, disk.map_err(|it| of_node(name, it))?, reporting);
                    storage
                        .0
                        .insert(name.clone(), NodeStorage { disk: Some(disk), container: None });
                }
            }
            storage.add_containers(nodes, need, network, reporting).await
        };
        created.await.map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        for (node, own) in &mut storage.0 {
            let Some(disk) = &mut own.disk else { continue };
            disk.outside = network.outside_files();
            disk.outside.apply_syncs_with(node, disk.flusher());
        }
        Ok(storage)
    }

    pub fn take(&mut self, node: &Name) -> NodeStorage {
        self.0.remove(node).unwrap_or_default()
    }

    async fn add_containers(
        &mut self,
        nodes: &[NodeSpec],
        need: Needs,
        network: &Network,
        reporting: &Reporting,
    ) -> io::Result<()> {
        let specs: Vec<(&NodeSpec, &ContainerSpec)> =
            nodes.iter().filter_map(|node| Some((node, node.site.container()?))).collect();
        if specs.is_empty() {
            return Ok(());
        }
        let (blanks, engine_files) = (Blanks::create()?, engine_files()?);
        let (mut members, mut configs) = (Vec::new(), Vec::new());
        for (node, spec) in &specs {
            let described = image::open(&spec.image).and_then(|image| {
                Ok((member(node, spec, &image, network, &blanks)?, image.config))
            });
            let (mut member, config) = described.map_err(|error| of_node(&node.name, error))?;
            for (path, file) in engine_files.clone() {
                let path = member.image.resolve_parent(Path::new(path))?;
                member.image.graft(&path, file, &blanks.directory);
            }
            members.push(member);
            configs.push(config);
        }
        let placement = volumes::place(&members, &blanks)?;
        // No node's name has a dot.
        let of_volumes =
            (0..placement.shared.len()).map(|index| Name::from(format!("volume.{index}")));
        let names: Vec<Name> = members.iter().map(|it| it.name.clone()).chain(of_volumes).collect();
        let mut layers = Vec::new();
        for (index, (name, tree)) in names.iter().zip(&placement.trees).enumerate() {
            let (volumes, number) = (placement.volumes(index), (nodes.len() + index) as u64);
            let mounted = Layer::mount(name, tree.clone(), volumes, need.disk, number).await;
            let (layer, disk) = mounted.map_err(|error| of_node(name, error))?;
            layers.push((layer, disk.map(|disk| monitored(name, disk, reporting))));
        }
        let Placement { mounts, shared, .. } = placement;
        let shared_disk = |(volume, (_, disk)): (volumes::Shared, (Layer, Option<NodeDisk>))| {
            Some(Arc::new(SharedDisk { name: volume.name, writers: volume.writers, disk: disk? }))
        };
        let shared =
            shared.into_iter().zip(layers.split_off(members.len())).filter_map(shared_disk);
        let shared: Vec<Arc<SharedDisk>> = shared.collect();
        let parts = members.into_iter().zip(configs).zip(mounts).zip(layers);
        for ((_, spec), (((member, config), mounts), (layer, mut disk))) in
            specs.into_iter().zip(parts)
        {
            let Member { name, user, working_dir, .. } = member;
            let entry = network.entry(&name);
            let mut mounts: Vec<MountPoint> =
                mounts.into_iter().map(|placed| mount_point(placed, &names)).collect();
            mounts.extend(shared_directory(spec));
            let initial = Container {
                root: layer.root(),
                read_only: spec.read_only,
                mounts,
                shm: spec.shm,
                terminal: None,
                limits: spec.limits.clone(),
                environment: config.environment(spec, &user.home, entry.host_name()),
                user,
                working_dir: Path::new("/").join(working_dir),
                pid: None,
            };
            let own: Vec<_> =
                shared.iter().filter(|it| it.writers.contains(&name)).cloned().collect();
            disk.iter_mut().for_each(|disk| disk.shared = own.clone());
            let container =
                NodeContainer::new(name.clone(), spec.clone(), config, layer, entry, initial, own);
            self.0.insert(name, NodeStorage { disk, container: Some(Arc::new(container)) });
        }
        Ok(())
    }
}

/// Applies `private-tmp`. A container has its own /tmp anyway.
pub fn create_private_tmp(target: &TargetSpec) -> Result<(), HarnessFault> {
    if target.traits.private_tmp != Some(true) {
        return Ok(());
    }
    let mut shared = Vec::new();
    for node in target.nodes.all().iter().filter(|node| node.site.container().is_none()) {
        shared = PrivateTmp::create(&node.name, target.folder.as_deref()).map_err(|error| {
            HarnessFault::Sandbox(format!(
                "cannot create a private /tmp for {}: {error}\nSet `private-tmp: false` in a target \
                 file to use the host's",
                node.name
            ))
        })?;
    }
    if let Some(first) = shared.first() {
        warn(format!(
            "the nodes share existing directories of /tmp, such as {}, because \
             the kernel refused an overlay mount",
            first.display()
        ));
    }
    Ok(())
}

fn member(
    node: &NodeSpec,
    spec: &ContainerSpec,
    image: &Image,
    network: &Network,
    blanks: &Blanks,
) -> io::Result<Member> {
    let (config, mut tree) = (&image.config, Tree::new(image.files.clone()));
    let accounts = with_mounted_accounts(&tree, spec, blanks)?;
    let mut user = user(&node.name, spec, config, &accounts)?;
    for name in &spec.groups {
        let gid = User::group(name, &accounts).map_err(io::Error::other)?;
        // No file can belong to a group that the sandbox lacks.
        user.groups.extend(Ids::current().has(0, &[gid]).then_some(gid));
    }
    let data = Graft::owned_by(blanks.directory.source().into(), user.uid, user.gid);
    tree.graft(Path::new(DATA), data, &blanks.directory);
    if let Some(shared) = shared_directory(spec) {
        tree.graft(&shared.target, blanks.directory.clone(), &blanks.directory);
    }
    let mut mounts = spec.mounts.clone();
    for mount in &mut mounts {
        if let MountSource::Bind(path) = &mut mount.source {
            *path = volumes::real_path(path);
        }
    }
    for target in config.volumes.iter().cloned().chain([format!("/{DATA}")]) {
        if mounts.iter().all(|mount| Path::new(&mount.target) != Path::new(&target)) {
            mounts.push(Mount::new(MountSource::Anonymous, target, false));
        }
    }
    Ok(Member {
        name: node.name.clone(),
        is_job: node.role == NodeRole::Job,
        image: tree,
        user,
        working_dir: spec.working_dir.clone().unwrap_or_else(|| config.working_dir.clone()),
        mounts,
        files: name_files(&node.name, &network.entry(&node.name))?,
    })
}

/// The mount of `{shared}`. A Compose service has no placeholders, and a volume on /run would hide the
/// mount point.
fn shared_directory(spec: &ContainerSpec) -> Option<MountPoint> {
    let covers = |mount: &Mount| {
        mount.source != MountSource::Tmpfs && Path::new(SHARED).starts_with(&mount.target)
    };
    (spec.references.is_none() && !spec.mounts.iter().any(covers)).then(|| MountPoint {
        source: Some(SHARED.into()),
        tmpfs: None,
        target: SHARED.trim_start_matches('/').into(),
        read_only: false,
        is_file: false,
    })
}

/// The image with the mounts that replace its users and groups.
fn with_mounted_accounts(image: &Tree, spec: &ContainerSpec, blanks: &Blanks) -> io::Result<Tree> {
    let mut tree = image.clone();
    for mount in spec.mounts.iter().filter(|mount| User::DATABASES.contains(&&*mount.target)) {
        if let MountSource::Bind(source) = &mount.source {
            let (path, source) = (tree.resolve(Path::new(&mount.target))?, source.canonicalize()?);
            tree.graft(&path, Graft::owned_by(source, 0, 0), &blanks.directory);
        }
    }
    Ok(tree)
}

fn user(node: &str, spec: &ContainerSpec, config: &Config, tree: &Tree) -> io::Result<User> {
    let find = |name: &str| User::of(name, tree).map_err(io::Error::other);
    let user = find(spec.user.as_ref().unwrap_or(&config.user))?;
    let runs_own_entry_point = spec.entrypoint.is_none() && !config.entrypoint.is_empty();
    if user.uid != 0 || spec.user.is_some() || !runs_own_entry_point || !Ids::current().is_single()
    {
        return Ok(user);
    }
    // The entry point cannot switch to the owner of its data here. Most skip that step if they are not root.
    let owner =
        |volume: &String| Path::new(volume).ancestors().find_map(|it| tree.find(it.to_str()?));
    let Some(uid) =
        config.volumes.iter().filter_map(owner).map(|it| it.owner.0).find(|uid| *uid != 0)
    else {
        return Ok(user);
    };
    inform(format!(
        "{node} starts as user {uid}, who owns its volume, because this host gives the \
         sandbox no subordinate IDs"
    ));
    find(&uid.to_string())
}

/// `layers` has the name of each tree's layer.
fn mount_point(
    Placed { origin, target, read_only, is_file, options }: Placed,
    layers: &[Name],
) -> MountPoint {
    let source = match origin {
        Origin::Tree(index, path) => Some(data_of(&layers[index]).join(path)),
        Origin::Direct(path) => Some(path),
        Origin::Tmpfs => None,
    };
    let tmpfs = if let Some(MountOptions::Tmpfs(tmpfs)) = options { Some(tmpfs) } else { None };
    MountPoint { source, tmpfs, target, read_only, is_file }
}

/// Makes a failure of the disk itself a harness error.
fn monitored(name: &Name, disk: NodeDisk, reporting: &Reporting) -> NodeDisk {
    let (failure, faults, name) = (disk.failure(), reporting.faults.clone(), name.clone());
    tokio::spawn(async move {
        if let Some(reason) = failure.await {
            // A closed channel means that the run is over already.
            let _ = faults.send(HarnessFault::Sandbox(format!("{name}: {reason}")));
        }
    });
    disk
}

fn of_node(name: &str, error: io::Error) -> io::Error {
    io::Error::other(format!("{name}: {error}"))
}
