<script lang="ts">
  import { jobTypeOf } from '$lib/names';
  import { Field, Form } from '$ui';
  import { ask, type Stats } from './api';
  import Setting, { SETTINGS } from './Setting.svelte';

  let { queue, settings, onchange }: { queue: string; settings: Stats['settings']; onchange: () => Promise<void> } =
    $props();

  const OVERFLOW = { reject: 'Refuse new messages', drop_oldest: 'Make the oldest messages dead letters' };
  /** Only these are sent, so a change that another user makes to another setting stays. */
  let edited = $state<Record<string, number | string | undefined>>({});

  const shown = (name: string) => (name in edited ? edited[name] : String(settings[name] ?? 0));

  async function save() {
    await ask(queue, 'create', edited);
    await onchange();
    edited = {};
    return 'The settings are saved.';
  }
</script>

<Form submit="Save" run={save}>
  {#if jobTypeOf(queue)}<p class="muted">Permissions and the API name this queue <code>{queue}</code>.</p>{/if}
  <div class="columns">
    {#each Object.entries(SETTINGS) as [title, group] (title)}
      <section class="card stack">
        <h2>{title}</h2>
        {#each Object.entries(group) as [name, described] (name)}
          <Setting {name} {...described} bind:value={() => shown(name), (value) => (edited[name] = value)} />
        {/each}
        {#if title === 'Size and retention'}
          <Field
            name="overflow"
            label="Overflow policy"
            options={OVERFLOW}
            bind:value={() => shown('overflow'), (value) => value === shown('overflow') || (edited.overflow = value)}
          />
        {/if}
      </section>
    {/each}
  </div>
  {#if edited.dead_letters_max !== undefined || edited.dead_letter_retention_ms !== undefined}
    <p class="banner warn">Dead letters above these limits are deleted when you save.</p>
  {/if}
</Form>

<style>
  .columns {
    grid-template-columns: repeat(auto-fit, minmax(min(18rem, 100%), 1fr));
  }
</style>
