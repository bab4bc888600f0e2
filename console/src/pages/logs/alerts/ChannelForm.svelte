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

  const TYPES = { room: 'Room', webhook: 'Webhook', email: 'E-mail' };
  let form = $state(filled());

  /** The server hides a part of the URL, so its field starts empty. */
  function filled() {
    const { id = '', type = 'room', room = '', to = [], attempts_max = 12 } = channel ?? {};
    return { id, type, room, url: '', secret: '', to: to.join(', '), attempts_max };
  }

  async function save() {
    const { id, type, room, url, secret, to, attempts_max } = form;
    const webhook = { url: url || undefined, secret: secret || undefined };
    const body = { attempts_max, ...(type === 'room' ? { room } : type === 'email' ? { to: namesOf(to) } : webhook) };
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
      required={!channel}
      placeholder={channel && 'unchanged'}
      hint="Its host must be in logs.webhook_hosts."
      bind:value={form.url}
    />
    <Field
      name="secret"
      label="Secret"
      type="password"
      placeholder={channel ? 'unchanged' : 'made by the server'}
      bind:value={form.secret}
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
