// The choice of the theme, and the colours and copy buttons of code. Each page can be read without them.
{
  const root = document.documentElement;
  const browserTheme = () => (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light');

  // A browser that blocks storage throws. The choice then holds only for this page.
  const restoreTheme = () => {
    try { root.dataset.theme = localStorage.getItem('kab-theme') ?? ''; } catch {}
  };
  const switchTheme = () => {
    const theme = (root.dataset.theme || browserTheme()) === 'dark' ? 'light' : 'dark';
    // If the reader returns to the browser's theme, the site follows its later changes again.
    root.dataset.theme = theme === browserTheme() ? '' : theme;
    try { localStorage.setItem('kab-theme', root.dataset.theme); } catch {}
  };

  const addCopyButton = (code) => {
    const button = Object.assign(document.createElement('button'), { type: 'button', className: 'site-copy', textContent: 'Copy' });
    button.addEventListener('click', async () => {
      button.textContent = await navigator.clipboard.writeText(code.textContent.trimEnd()).then(() => 'Copied', () => 'Failed');
      setTimeout(() => { button.textContent = 'Copy'; }, 1500);
    });
    code.before(button);
  };

  // This runs before the first paint, so that the other theme does not flash.
  restoreTheme();
  addEventListener('pageshow', restoreTheme);
  addEventListener('storage', restoreTheme);
  addEventListener('DOMContentLoaded', () => {
    const button = document.getElementById('site-theme');
    button.hidden = false;
    button.addEventListener('click', switchTheme);
    for (const code of document.querySelectorAll('.book pre > code[class]:not(.language-text)')) {
      hljs.highlightBlock(code);
      // Only pages from HTTPS or from this machine have a clipboard.
      if (navigator.clipboard) addCopyButton(code);
    }
    const contents = document.getElementById('site-contents');
    const current = contents?.querySelector('[aria-current]');
    if (current) contents.scrollTop = current.offsetTop - contents.clientHeight / 3;
    contents?.addEventListener('click', ({ target }) => target.closest('a') && contents.togglePopover(false));
  });
}
