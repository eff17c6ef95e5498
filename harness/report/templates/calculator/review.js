// What a review needs beside the answer: the risks, the assumptions, and the values for the chart.

// The model leaves out reads, guards, the quota and the controller manager. A test holds these sentences to the published runs.
const MEASURED_CORES = 'Expect more: where this model predicts up to 0.51 cores, the recommended design used 1.26 with reads, guards, a quota and the controller manager.';
const MEASURED_RECOVERY = 'A high load can prolong a recovery: where this model predicts up to 63 s, the recommended design needed 42 s on the faster machine, but 89 s on the slower one.';

const EXAMPLE_CRD = 'orders.shop.example.com', EXAMPLE_NAMESPACE = 'tenant-1';
// The quota allows this many times the planned objects. It is the higher factor if that many fit.
const MIN_QUOTA_FACTOR = 1.1, MAX_QUOTA_FACTOR = 2;

// Each risk has a `title`, a `remedy`, and the `run` with its evidence.
function risksOf(metNeeds, input, { ends: { typical } }) {
  const storm = {
    title: 'After a crash, the watchers overload the API server', run: 'watch-storm',
    remedy: `${input.queued ? 'The answer assumes' : 'Install'} the priority level of kab's Helm chart. Its price is that ${counted(queuedLists(typical.workload.seats), 'hung client')} can block all LISTs in that level.`,
  };
  const fullEtcd = {
    title: 'Too many objects fill etcd, which stops all writes of the cluster', run: 'etcd-quota-brownout',
    remedy: 'Limit their number with a ResourceQuota, and their size in the CRD.',
  };
  const ofNeeds = metNeeds.filter(({ support }) => support !== 'yes').map(({ short, result, advice, run }) => (
    advice ? { title: advice.risk, run, remedy: `Use ${advice.remedy}. ${advice.remains ?? ''}` } : { title: `You need ${short}`, run, remedy: result }
  ));
  const managed = {
    title: "Your provider's own limits",
    remedy: "kab tested no managed cluster. Some plans limit etcd to 55 to 400 MB, and GKE limits each kind to 800 MB. Ask for etcd's quota, and for the memory of each API server.",
  };
  return [input.subscribers ? storm : [], fullEtcd, ofNeeds, input.managed ? managed : []].flat();
}

function assumptionsOf(model, input, { ends: { typical } }) {
  const beyond = typical.extrapolated.map((name) => `${name === 'subscribers' ? 'watchers' : name} (${amount(model.ranges[name], 12)})`);
  return [
    'A budget fits up to its mark, because the memory can be wrong by a factor of 1.5, and the file of etcd also has free pages.',
    !input.structure && 'A “Yes” for a typed size holds for nine of ten real objects. The pale part of each bar ends at that 90th percentile.',
    'The figures are for one etcd member on a fast disk (3,000 IOPS), and one API server whose cores are free. A second API server does not reduce the budget for a recovery, because a rolling restart of two moves all watchers to one. On replicated servers, the published load is only 25 writes/s with 20 watchers.',
    "They leave out the rest of the cluster, your informers, and the memory of etcd and of the controller manager. Enter the sums of all tenants; we tested a storm with up to 20 tenants.",
    `The writes and their events use ${amount(typical.cores)} cores. ${MEASURED_CORES}`,
    input.subscribers && MEASURED_RECOVERY,
    input.cores > RULES.machineCores && 'The times are extrapolated, because we tested only one and two cores.',
    beyond.length && `The costs per unit were fitted to fewer ${listOf(beyond)}.`,
  ].filter(Boolean);
}

// `input.crd` and `input.namespace` are DNS names or empty. They are quoted, because YAML would read "no" as a boolean.
function chartValues(model, input, { ends: { typical } }) {
  const [plural, ...group] = (input.crd || EXAMPLE_CRD).split('.'), planned = typical.workload.objects;
  const most = input.memory ? mostObjects(model, input, 'yes') : 0;
  const quota = Math.max(Math.round(MIN_QUOTA_FACTOR * planned), Math.min(most, MAX_QUOTA_FACTOR * planned));
  const room = quota > most ? 'It adds a tenth to your objects, and so uses some of the margin.' : 'That many objects still fit.';
  return [
    `group: "${group.join('.')}"`,
    'kinds:',
    `  "${plural}": { scope: Namespaced }`,
    'tenants:',
    `  "${input.namespace || EXAMPLE_NAMESPACE}":`,
    `    # Divide the quota among your namespaces. ${room}`,
    `    quota: { "${plural}": ${quota} }`,
  ].join('\n');
}
