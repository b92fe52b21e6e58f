// If the build was given the repository's address, the listing in <div class="clone"> begins by cloning it.
'use strict';
(() => {
  const icon = document.querySelector('#mdbook-menu-bar a[title="Git repository"]');
  if (!(icon instanceof HTMLAnchorElement)) return;
  // The address may be that of a branch's page.
  const address = icon.href.replace(/(\/\/[^/]+\/[^/]+\/.+?)(\/-)?\/tree\/.*/, '$1');
  document.querySelector('.clone pre code')?.prepend(`git clone ${address} workbook\ncd workbook\n`);
})();
