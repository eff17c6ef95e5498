//! Graceful cancellation of a run, for example on Ctrl-C.

use tokio::sync::watch;

/// Requests that the run stops.
#[derive(Debug)]
pub struct Stopper(watch::Sender<bool>);

/// Observes the request of a [`Stopper`]. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Stop(watch::Receiver<bool>);

/// Creates a connected [`Stopper`] and [`Stop`].
pub fn stop_pair() -> (Stopper, Stop) {
    let (send, receive) = watch::channel(false);
    (Stopper(send), Stop(receive))
}

impl Stopper {
    /// Requests a stop. The run shuts down in order, and keeps its evidence.
    pub fn stop(&self) {
        self.0.send_replace(true);
    }
}

impl Stop {
    pub fn requested(&self) -> bool {
        *self.0.borrow()
    }

    /// Runs `future`, but drops it and returns `None` if a stop is requested first.
    pub(crate) async fn interrupt<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            () = self.wait() => None,
            output = future => Some(output),
        }
    }

    /// Waits until a stop is requested; forever, if the [`Stopper`] is dropped before.
    pub async fn wait(&self) {
        let mut asked = self.0.clone();
        if asked.wait_for(|asked| *asked).await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}
