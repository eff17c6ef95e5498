//! Prints how to reach a system: for a user on stderr, and for a script on stdout.

use std::path::Path;

use kab_lab::state::SystemAccess;
use kab_scenario::model::System;

use crate::args::Up;
use crate::commands::print;
use crate::exit::Failure;

const FIRST_TODO: &str = r#"{"code":"hello","message":"Try kab","when":"2030-01-01T09:00:00Z"}"#;

pub fn print_all(args: &Up, system: System, access: &SystemAccess) -> Result<(), Failure> {
    let gateway = format!("http://{}", access.gateway);
    let kubeconfig = access.kubeconfig.as_deref();
    anstream::eprintln!("  gateway     {gateway}\n  logs        {}", access.logs.display());
    if let Some(path) = kubeconfig {
        anstream::eprintln!("  kubeconfig  {} (context {})", path.display(), access.context);
    }
    let list = match kubeconfig {
        Some(path) if system.on_kubernetes() => {
            format!("kubectl --kubeconfig {} get todos", quoted(path))
        }
        _ => format!("curl {gateway}/api/todo"),
    };
    anstream::eprintln!(
        "\nCreate a Todo, list all Todos, and follow the notifications:\n\n  \
         curl {gateway}/api/todo -d '{FIRST_TODO}'\n  {list}\n  tail -f {}\n\n\
         `{}` stops the system and deletes its data.",
        quoted(&access.notifications),
        args.command("down"),
    );
    if let Some(expiry) = access.expiry {
        anstream::eprintln!("{expiry}");
    }
    match kubeconfig {
        Some(path) if args.env => print(&format!("export KUBECONFIG={}", quoted(path)))?,
        Some(path) => print(&path.display().to_string())?,
        None => {}
    }
    if args.env {
        print(&format!("export KAB_GATEWAY={gateway}\nexport KAB_LOGS={}", quoted(&access.logs)))?;
    }
    Ok(())
}

fn quoted(path: &Path) -> String {
    shlex::try_quote(&path.to_string_lossy()).unwrap_or_default().into_owned()
}
