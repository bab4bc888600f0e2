<script lang="ts">
  import { synap } from '$lib/session.svelte';
  import { Action, Field } from '$ui';
  import { path } from 'synap-client';
  import type { Setting } from './settings';

  let { setting, label = 'Change', ondone }: { setting: Setting; label?: string; ondone: () => unknown } = $props();

  let value = $state('');

  async function run() {
    await synap().http('PUT', path`/api/v1/config/${setting.name}`, { body: { value: value.trim() } });
    await ondone();
    return `${setting.name} is changed.`;
  }
</script>

<Action
  {label}
  title="{label}: {setting.name}"
  submit="Change"
  {run}
  blame={() => 'value'}
  onopen={() => (value = setting.value)}
>
  <p>{setting.description}</p>
  <Field
    name="value"
    label="Value"
    required
    hint="Allowed: {setting.allowed}. Default: {setting.default}."
    bind:value
  />
  <p class="muted">
    The change applies to this server only, until it stops or reloads its file. To keep the value, write it into the
    file. In a cluster, the eviction policy, keyspace notifications and the Redis idle timeout change durably on all
    members.
  </p>
</Action>
