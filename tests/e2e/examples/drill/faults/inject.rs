//! Causes one fault, and ends it. Each function returns whether there is evidence that it took effect.

use super::{
    Run,
    network::{Loss, Service},
    output,
    plan::{Class, Fault},
    testbed::{DISK_SIZE, Node, PROCESS_WITHIN, SHARDS},
};
use anyhow::{Context as _, Result, ensure};
use ax_harness::{Harm, Process, Server};
use nix::sys::statvfs::statvfs;
use std::{
    fs,
    io::Write as _,
    path::{Path, PathBuf},
    time::Duration,
};

/// How long a starting node has to detect its damaged cache.
const NOTICED_WITHIN: Duration = Duration::from_secs(3);

/// Manifest writes must be targeted explicitly, because a segment's PUT always precedes them.
const MANIFEST_PUTS: [&str; SHARDS as usize] = [
    "PUT /automatosx/g1/s00000/manifests",
    "PUT /automatosx/g1/s00001/manifests",
    "PUT /automatosx/g1/s00002/manifests",
    "PUT /automatosx/g1/s00003/manifests",
];

struct Injection<'a> {
    run: &'a Run,
    node: &'a Node,
    fault: Fault,
}

pub async fn cause(run: &Run, fault: Fault) -> Result<()> {
    let injection = Injection { run, node: run.testbed.node(fault.node)?, fault };
    let took_effect = injection.apply().await.with_context(|| format!("{fault:?}"))?;
    run.tally.note_fault(fault.class, took_effect);
    injection.log(if took_effect { "is over" } else { "had no effect" });
    Ok(())
}

impl Injection<'_> {
    async fn apply(&self) -> Result<bool> {
        let (testbed, one) = (&self.run.testbed, Some(self.fault.service));
        match self.fault.class {
            Class::Kill | Class::Terminate | Class::LostDisk | Class::DamagedCache => {
                self.restart().await
            }
            Class::Pause => self.pause(&mut *self.node.process.lock().await).await,
            Class::LostLease => self.revoke_lease().await,
            Class::Isolation => self.lose(None, 100, 100).await,
            Class::CutLink => self.lose(one, 100, 100).await,
            Class::CutOutgoing => self.lose(one, 100, 0).await,
            Class::CutIncoming => self.lose(one, 0, 100).await,
            Class::PacketLoss => self.lose(None, 30, 30).await,
            Class::Throttle => Ok(self.node.link.lock().await.throttle(self.hold()).await? > 0),
            Class::Delay => Ok(self.proxy(ax_harness::Fault::Delay(self.delay())).await),
            Class::Reset => Ok(self.proxy(ax_harness::Fault::Reset).await),
            Class::LostReply => Ok(self.lose_replies().await),
            Class::FullDisk => self.fill_disk().await,
            Class::KillService | Class::PauseService => match self.fault.service {
                Service::Etcd => self.stop(&mut *testbed.etcd.lock().await).await,
                Service::Kafka => self.stop(&mut *testbed.kafka.lock().await).await,
                Service::S3 => self.stop(&mut *testbed.s3.lock().await).await,
                Service::Peers => Ok(false),
            },
            Class::EmptyEtcd => {
                let mut etcd = testbed.etcd.lock().await;
                etcd.replace_data(None)?;
                self.hold().await;
                etcd.restart().await.map(|()| true)
            }
        }
    }

    /// Waits for the duration of the fault.
    async fn hold(&self) {
        self.log("begins");
        self.run.tally.while_active(self.fault.class, self.fault.lasts).await;
    }

    async fn restart(&self) -> Result<bool> {
        let Fault { class, choice, .. } = self.fault;
        let mut process = self.node.process.lock().await;
        require_running(&mut process)?;
        if class == Class::Terminate {
            process.terminate(PROCESS_WITHIN).await?;
        }
        process.kill9()?;
        let data = self.node.disk.join("data");
        let files = files_in(&data);
        match class {
            Class::LostDisk if data.exists() => fs::remove_dir_all(data)?,
            Class::DamagedCache => files.iter().try_for_each(|file| flip_bit(file, choice))?,
            _ => {}
        }
        self.hold().await;
        process.start()?;
        process.wait_for_http(&format!("{}/healthz", self.node.api.base()), PROCESS_WITHIN).await?;
        Ok(match class {
            Class::LostDisk => !files.is_empty(),
            Class::DamagedCache => process.wait_for_log("is corrupt", NOTICED_WITHIN).await.is_ok(),
            _ => true,
        })
    }

    async fn pause(&self, process: &mut Process) -> Result<bool> {
        require_running(process)?;
        process.pause()?;
        self.hold().await;
        let status =
            fs::read_to_string(format!("/proc/{}/status", process.pid().context("it runs")?))?;
        process.resume()?;
        Ok(status.contains("T (stopped)"))
    }

    async fn stop<S>(&self, server: &mut Server<S>) -> Result<bool> {
        if self.fault.class == Class::PauseService {
            return self.pause(server.process()).await;
        }
        require_running(server.process())?;
        server.kill9()?;
        self.hold().await;
        server.restart().await.map(|()| true)
    }

    /// Revokes an arbitrary lease. Its holder does not notice until the next renewal.
    async fn revoke_lease(&self) -> Result<bool> {
        let endpoints = format!("--endpoints={}", self.run.testbed.etcd.lock().await.endpoint());
        let listed = output("etcdctl", &[&endpoints, "lease", "list"]).await.unwrap_or_default();
        let leases: Vec<_> = listed.lines().skip(1).collect();
        let Some(nth) = self.fault.choice.checked_rem(leases.len()) else { return Ok(false) };
        let revoked = output("etcdctl", &[&endpoints, "lease", "revoke", leases[nth]]).await;
        self.hold().await;
        Ok(revoked.is_ok())
    }

    async fn lose(
        &self,
        service: Option<Service>,
        outgoing_percent: u32,
        incoming_percent: u32,
    ) -> Result<bool> {
        let loss = Loss { service, outgoing_percent, incoming_percent };
        Ok(self.node.link.lock().await.lose(loss, self.hold()).await? > 0)
    }

    async fn proxy(&self, fault: ax_harness::Fault) -> bool {
        let proxy = self.node.proxies[&self.fault.service].lock().await;
        let before = proxy.num_hits();
        proxy.set(fault);
        self.hold().await;
        proxy.set(ax_harness::Fault::None);
        proxy.num_hits() > before
    }

    fn delay(&self) -> Duration {
        Duration::from_millis(50 + self.fault.choice as u64 % 351)
    }

    async fn lose_replies(&self) -> bool {
        let Fault { node, choice, .. } = self.fault;
        let is_of_manifests = node.starts_with("indexer") && choice % 3 > 0;
        let requests: &[&str] = if is_of_manifests { &MANIFEST_PUTS } else { &["PUT /"] };
        let (replies, times) = (self.node.replies.lock().await, 1 + choice as u32 % 4);
        requests.iter().for_each(|request| replies.harm(request, times, Harm::Lost));
        self.hold().await;
        replies.heal() < times * requests.len() as u32
    }

    /// Shrinks the disk to a little more than is in use, and fills the rest.
    async fn fill_disk(&self) -> Result<bool> {
        const SLACK_BYTES: u64 = 8 << 20;
        let (process, disk) = (self.node.process.lock().await, &self.node.disk);
        let resize = async |size: &str| {
            output("mount", &["-o", &format!("remount,{size}"), &disk.to_string_lossy()]).await
        };
        let num_complaints = || process.log().map(|log| log.matches("No space left").count());
        let (before, space) = (num_complaints()?, statvfs(disk)?);
        let used_bytes = (space.blocks() - space.blocks_free()) * space.fragment_size();
        resize(&format!("size={}", used_bytes + SLACK_BYTES)).await?;
        let is_full = fs::write(disk.join("filler"), vec![0; 2 * SLACK_BYTES as usize]).is_err();
        self.hold().await;
        fs::remove_file(disk.join("filler"))?;
        resize(DISK_SIZE).await?;
        Ok(is_full && num_complaints()? > before)
    }

    /// Logs a line that can be sorted by time together with the nodes' logs.
    fn log(&self, event: &str) {
        let path = self.run.testbed.folder.join("logs/faults.log");
        let line = format!("{:.6} {:?} {event}\n", jiff::Timestamp::now(), self.fault);
        let log = fs::File::options().create(true).append(true).open(path);
        let _ = log.and_then(|mut log| log.write_all(line.as_bytes())); // only for who looks into a failure
    }
}

fn require_running(process: &mut Process) -> Result<()> {
    ensure!(process.is_running()?, "a process has ended by itself; {}", process.log_tail());
    Ok(())
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    let entries = walkdir::WalkDir::new(folder).into_iter().flatten();
    entries.filter(|entry| entry.file_type().is_file()).map(walkdir::DirEntry::into_path).collect()
}

fn flip_bit(file: &Path, choice: usize) -> Result<()> {
    let mut bytes = fs::read(file)?;
    if let Some(at) = (choice / 8).checked_rem(bytes.len()) {
        bytes[at] ^= 1 << (choice % 8);
    }
    Ok(fs::write(file, bytes)?)
}
