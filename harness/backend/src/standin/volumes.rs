//! Writes a pod's ConfigMap and Secret volumes to local directories, in place of mounts.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use k8s_openapi::api::core::v1::{ConfigMap, PodSpec, Secret, Volume};
use kube::api::Api;

use super::network::PodNetwork;
use super::{Shared, StandInError, locked};
use crate::deploy::write_atomic;

/// The folder of each volume, by the volume's name.
pub(super) type Folders = BTreeMap<String, PathBuf>;

/// Writes all volumes below `dir`. Returns each mount path with its local directory.
pub(super) async fn mount_all(
    shared: &Shared,
    network: &PodNetwork<'_>,
    pod: &PodSpec,
    dir: &Path,
) -> Result<Vec<(String, PathBuf)>, StandInError> {
    let volumes = pod.volumes.iter().flatten();
    let folders: Folders =
        volumes.clone().map(|volume| (volume.name.clone(), dir.join(&volume.name))).collect();
    let mounted = mounted(pod, &folders);
    for volume in volumes {
        let folder = &folders[&volume.name];
        write_volume(shared, network, volume, folder, &mounted).await?;
    }
    Ok(mounted)
}

/// Pairs each mount path with its local directory.
fn mounted(pod: &PodSpec, folders: &Folders) -> Vec<(String, PathBuf)> {
    let mounts = pod.containers.iter().flat_map(|container| container.volume_mounts.iter());
    let mounts = mounts.flatten();
    mounts
        .filter_map(|mount| {
            let path = mount.mount_path.trim_end_matches('/').to_owned();
            folders.get(&mount.name).map(|folder| (path, folder.clone()))
        })
        .collect()
}

async fn write_volume(
    shared: &Shared,
    network: &PodNetwork<'_>,
    volume: &Volume,
    folder: &Path,
    mounted: &[(String, PathBuf)],
) -> Result<(), StandInError> {
    let (client, namespace) = (shared.client.clone(), network.namespace);
    if let Some(source) = &volume.config_map {
        let maps: Api<ConfigMap> = Api::namespaced(client, namespace);
        let map = maps.get(&source.name).await;
        let map = map.map_err(StandInError::api(format!("reading ConfigMap {}", source.name)))?;
        for (name, text) in map.data.unwrap_or_default() {
            let text = network.rewrite_config(shared, &text, mounted).await?;
            write(&folder.join(name), text.as_bytes())?;
        }
        return Ok(());
    }
    let name = volume.secret.as_ref().and_then(|source| source.secret_name.as_ref());
    let Some(name) = name else {
        return Err(StandInError::Unsupported(format!(
            "volume {} is neither a ConfigMap nor a Secret",
            volume.name
        )));
    };
    // Register before reading, so that no update is missed.
    let key = (namespace.to_owned(), name.clone());
    locked(&shared.mounts).entry(key).or_default().push(folder.to_owned());
    let secrets: Api<Secret> = Api::namespaced(client, namespace);
    let secret = secrets.get(name).await;
    let secret = secret.map_err(StandInError::api(format!("reading Secret {name}")))?;
    write_secret(folder, &secret)
}

/// Writes each key of a Secret to a file, atomically.
pub(super) fn write_secret(folder: &Path, secret: &Secret) -> Result<(), StandInError> {
    for (name, content) in secret.data.iter().flatten() {
        let (path, beside) = (folder.join(name), folder.join(format!(".{name}")));
        write(&beside, &content.0)?;
        std::fs::rename(&beside, &path)
            .map_err(StandInError::io(format!("replacing {}", path.display())))?;
    }
    Ok(())
}

/// Unregisters and deletes the volumes of a stopped pod.
pub(super) fn remove_all(shared: &Shared, dir: &Path) {
    locked(&shared.tokens).retain(|token| !token.path.starts_with(dir));
    for folders in locked(&shared.mounts).values_mut() {
        folders.retain(|folder| !folder.starts_with(dir));
    }
    if let Err(error) = std::fs::remove_dir_all(dir)
        && error.kind() != std::io::ErrorKind::NotFound
    {
        tracing::warn!(%error, dir = %dir.display(), "cannot delete the volumes of a pod");
    }
}

fn write(path: &Path, content: &[u8]) -> Result<(), StandInError> {
    let action = format!("writing {}", path.display());
    write_atomic(path, content).map_err(StandInError::io(action))
}
