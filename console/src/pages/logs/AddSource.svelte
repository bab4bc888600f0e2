<script lang="ts">
  import { Action, Field } from '$ui';
  import { SynapError } from 'synap-client';
  import { call, sourcesOf } from './api';

  let { project, onadded }: { project: string; onadded: () => void } = $props();

  const TYPES = {
    syslog: 'Listen for syslog',
    gelf: 'Listen for GELF',
    file: 'Tail a file',
    command: 'Run a command',
    http: 'Poll a URL',
    push: 'Receive from clients',
  };
  const empty = () => ({
    id: '',
    type: 'syslog',
    port: undefined as number | undefined,
    protocol: 'both',
    path: '',
    from: 'beginning',
    command: '',
    url: '',
    authorization: '',
    encoding: '',
    interval_ms: undefined as number | undefined,
  });
  let form = $state(empty());

  /** The arguments of the chosen type. The settings of the server decide about the first one. */
  const own = $derived.by(() => {
    const encoding = form.encoding.trim() || undefined;
    const { type, port, protocol, path, from, command, url, authorization, interval_ms } = form;
    if (type === 'file') return { path, from, encoding };
    if (type === 'command') return { command, interval_ms, encoding };
    if (type === 'http') return { url, interval_ms, encoding, headers: authorization ? { authorization } : undefined };
    if (type === 'syslog') return { port, protocol, encoding };
    return type === 'push' ? {} : { port, protocol };
  });

  async function add() {
    const { id, type } = form;
    await call('POST', sourcesOf(project), { body: { id, type, ...own } });
    form = empty();
    onadded();
    return `The source ${id} is added.`;
  }

  function blame(error: unknown): string | undefined {
    return error instanceof SynapError && error.code === 'SOURCE_REFUSED' ? Object.keys(own)[0] : undefined;
  }
</script>

<Action label="Add a source" submit="Add" primary run={add} {blame}>
  <Field name="id" label="Id" required bind:value={form.id} />
  <Field name="type" label="Type" options={TYPES} bind:value={form.type} />
  {#if 'port' in own}
    <Field
      name="port"
      label="Port"
      type="number"
      required
      min={1}
      max={65535}
      hint="One of logs.allowed_ports. Every host that reaches it can write to the project."
      bind:value={form.port}
    />
    <Field
      name="protocol"
      label="Protocol"
      options={{ both: 'TCP and UDP', tcp: 'TCP', udp: 'UDP' }}
      bind:value={form.protocol}
    />
  {:else if 'path' in own}
    <Field
      name="path"
      label="Path"
      required
      placeholder="/var/log/shop/*.log"
      hint="On the server, below a folder of logs.allowed_folders."
      bind:value={form.path}
    />
    <Field
      name="from"
      label="Start at"
      options={{ beginning: 'The beginning', end: 'The end' }}
      bind:value={form.from}
    />
  {:else if 'command' in own}
    <Field
      name="command"
      label="Command"
      required
      hint="The name of an entry of logs.commands."
      bind:value={form.command}
    />
  {:else if 'url' in own}
    <Field name="url" label="URL" required hint="Its host must be in logs.allowed_hosts." bind:value={form.url} />
    <Field name="headers" label="Authorization header" type="password" bind:value={form.authorization} />
  {/if}
  {#if 'interval_ms' in own}
    <Field
      name="interval_ms"
      label="Interval (ms)"
      type="number"
      min={0}
      placeholder="optional"
      bind:value={form.interval_ms}
    />
  {/if}
  {#if 'encoding' in own}
    <Field name="encoding" label="Encoding" placeholder="UTF-8" bind:value={form.encoding} />
  {/if}
</Action>
