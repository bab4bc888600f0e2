<!-- @component The button that adds a channel, or changes the one that is given. -->
<script lang="ts">
  import { Action, Field } from '$ui';
  import { call } from '../api';
  import { namesOf } from './text';
  import { alertsOf, type Channel } from './types';

  let {
    project,
    channel,
    onsaved,
  }: { project: string; channel?: Channel; onsaved: (id: string, secret?: string) => void } = $props();

  const TYPES = {
    room: 'Room',
    webhook: 'Webhook',
    email: 'E-mail',
    slack: 'Slack',
    discord: 'Discord',
    teams: 'Microsoft Teams',
    pagerduty: 'PagerDuty',
    alertmanager: 'Alertmanager',
  };
  const URL_HINTS: Record<string, string> = {
    slack: 'The URL of an incoming webhook.',
    discord: 'The webhook URL of a channel.',
    teams: 'The URL of a workflow that a webhook request starts.',
    pagerduty: 'Leave it empty for events.pagerduty.com.',
    alertmanager: 'Such as http://alertmanager:9093.',
  };
  let form = $state(filled());

  /** The server hides a part of the URL, so its field starts empty. */
  function filled() {
    const { id = '', type = 'room', room = '', to = [], attempts_max = 12 } = channel ?? {};
    const headers = Object.entries(channel?.headers ?? {})
      .map((header) => header.join(': '))
      .join('\n');
    return { id, type, room, url: '', headers, routing_key: '', secret: '', to: to.join(', '), attempts_max };
  }

  function headersOf(text: string) {
    const lines = text.split('\n').filter((line) => line.trim());
    return Object.fromEntries(
      lines.map((line) => {
        const colon = line.indexOf(':');
        if (colon < 1) throw new Error('Write each header as Name: value.');
        return [line.slice(0, colon).trim(), line.slice(colon + 1).trim()];
      }),
    );
  }

  async function save() {
    const { id, type, room, url, secret, routing_key, headers, to, attempts_max } = form;
    const webhook = () => ({
      url: url || undefined,
      secret: (type === 'webhook' && secret) || undefined,
      routing_key: (type === 'pagerduty' && routing_key) || undefined,
      headers: headers || channel?.headers ? headersOf(headers) : undefined,
    });
    const body = { attempts_max, ...(type === 'room' ? { room } : type === 'email' ? { to: namesOf(to) } : webhook()) };
    const saved = await (channel
      ? call<{ secret?: string }>('PUT', alertsOf(project, 'channels', id), { body })
      : call<{ secret?: string }>('POST', alertsOf(project, 'channels'), { body: { id, type, ...body } }));
    form = filled();
    onsaved(id, saved.secret);
    return `The channel ${id} is saved.`;
  }
</script>

<Action
  label={channel ? 'Edit' : 'Add a channel'}
  title={channel && `Edit ${channel.id}`}
  submit="Save"
  primary={!channel}
  onopen={() => channel && (form = filled())}
  run={save}
>
  {#if !channel}
    <Field name="id" label="Id" required bind:value={form.id} />
    <Field name="type" label="Type" options={TYPES} bind:value={form.type} />
  {/if}
  {#if form.type === 'room'}
    <Field name="room" label="Room" required hint="It is created if it does not exist." bind:value={form.room} />
  {:else if form.type === 'email'}
    <Field
      name="to"
      label="Addresses"
      required
      hint="Separated by commas. logs.mail_recipients must allow them."
      bind:value={form.to}
    />
  {:else}
    <Field
      name="url"
      label="URL"
      required={!channel && form.type !== 'pagerduty'}
      placeholder={channel && 'unchanged'}
      hint="{URL_HINTS[form.type] ?? ''} Its host must be in logs.webhook_hosts."
      bind:value={form.url}
    />
    {#if form.type === 'webhook'}
      <Field
        name="secret"
        label="Secret"
        type="password"
        placeholder={channel ? 'unchanged' : 'made by the server'}
        bind:value={form.secret}
      />
    {:else if form.type === 'pagerduty'}
      <Field
        name="routing_key"
        label="Integration key"
        type="password"
        required={!channel}
        placeholder={channel && 'unchanged'}
        hint="Of an Events API v2 integration."
        bind:value={form.routing_key}
      />
    {/if}
    <Field
      name="headers"
      label="Headers"
      type="lines"
      rows={2}
      hint="One on each line, as Name: value. A saved value is shown as ***."
      bind:value={form.headers}
    />
  {/if}
  <Field
    name="attempts_max"
    label="Attempts"
    type="number"
    min={1}
    hint="After so many, a notification is a dead letter."
    bind:value={form.attempts_max}
  />
</Action>
