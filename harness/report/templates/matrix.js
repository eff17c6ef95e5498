// The filters of the findings.
{
  const filters = document.getElementById('filters');
  filters.hidden = false;
  filters.addEventListener('input', () => {
    const { family, system, tone } = Object.fromEntries(new FormData(filters));
    for (const row of document.getElementById('list').children) {
      const { dataset: of } = row, has = (wanted, there) => !wanted || there.includes(wanted);
      row.hidden = !(has(family, [of.family]) && has(tone, [of.tone]) && has(system, of.systems.split(' ')));
    }
  });
}
