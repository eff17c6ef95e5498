// Sends an anchor of the tables and findings, such as #needs or #watch-storm, to their page.
if (!isSavedCase) {
  const forward = () => {
    if (location.hash && !document.getElementById(location.hash.slice(1))) location.replace(`results.html${location.hash}`);
  };
  addEventListener('hashchange', forward);
  forward();
}
