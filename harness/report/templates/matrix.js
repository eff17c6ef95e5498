// The filters of the findings.
{
  const filters = document.getElementById('filters');
  const rows = [...document.getElementById('list').children];
  const apply = () => {
    const { family, system, tone } = Object.fromEntries(new FormData(filters));
    const has = (wanted, values) => !wanted || values.includes(wanted);
    for (const row of rows) {
      const { dataset } = row;
      row.hidden = !(has(family, [dataset.family]) && has(tone, [dataset.tone]) && has(system, dataset.systems.split(' ')));
    }
    const shown = rows.filter((row) => !row.hidden).length;
    const message = shown ? `The filters show ${shown} of ${rows.length} findings.` : 'No finding matches these filters.';
    document.getElementById('matches').textContent = shown < rows.length ? message : '';
  };
  filters.hidden = false;
  filters.addEventListener('input', apply);
  // After Back, the browser restores the filters without an input event.
  addEventListener('pageshow', () => setTimeout(apply));
}
