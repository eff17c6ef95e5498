//! Signal handling. The first signal stops the run gracefully. The second exits immediately, and the kernel then
//! kills kab's child processes.

use std::sync::OnceLock;

use kab_runner::{Stop, Stopper, stop_pair};
use tokio::signal::unix::{Signal, SignalKind, signal};

/// The number of SIGXFSZ on Linux.
const SIGXFSZ: i32 = 25;

/// One listener serves the whole process. Each run of a suite has its own runtime, and a signal between two runs
/// must not be lost.
static STOP: OnceLock<Stop> = OnceLock::new();

/// Returns a handle that fires on SIGINT, SIGTERM or SIGHUP. The first call installs the handlers.
pub fn listen() -> std::io::Result<Stop> {
    if let Some(stop) = STOP.get() {
        return Ok(stop.clone());
    }
    let (stopper, stop) = stop_pair();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let listening = {
        let _guard = runtime.enter();
        // With a handler for SIGXFSZ, exceeding `ulimit -f` is a write error, like a full disk, and does not kill kab.
        let _ = signal(SignalKind::from_raw(SIGXFSZ))?;
        let interrupt = signal(SignalKind::interrupt())?;
        let terminate = signal(SignalKind::terminate())?;
        let hang_up = signal(SignalKind::hangup())?;
        receive_signals(interrupt, terminate, hang_up, stopper)
    };
    std::thread::Builder::new()
        .name("signals".into())
        .spawn(move || runtime.block_on(listening))?;
    Ok(STOP.get_or_init(|| stop).clone())
}

async fn receive_signals(
    mut interrupt: Signal,
    mut terminate: Signal,
    mut hang_up: Signal,
    stopper: Stopper,
) {
    for earlier_signals in 0.. {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hang_up.recv() => {}
        }
        handle_signal(earlier_signals, &stopper);
    }
}

fn handle_signal(earlier_signals: u32, stopper: &Stopper) {
    if earlier_signals == 0 {
        anstream::eprintln!(
            "stopping; kab keeps the results so far (press Ctrl+C again to stop \
                             immediately)"
        );
        stopper.stop();
    } else {
        std::process::exit(130);
    }
}
