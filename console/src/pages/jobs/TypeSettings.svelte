<!-- @component Changes the attempts and the limits of a job type. -->
<script lang="ts">
  import { call } from '$lib/rest';
  import { Action } from '$ui';
  import { path } from 'synap-client';
  import Setting, { SETTINGS } from '../queues/Setting.svelte';
  import type { JobType } from './api';

  let { jobType, onchange }: { jobType: JobType; onchange: () => void } = $props();

  const FIELDS = {
    attempts_max: { label: 'Attempts', hint: 'After this many failed attempts a job is a dead letter.', min: 1 },
    ...SETTINGS['Limits across all workers'],
    dedup_window_ms: {
      ...SETTINGS['Size and retention'].dedup_window_ms,
      hint: 'The key of a job deduplicates for at least this time.',
    },
  };
  const NAMES = Object.keys(FIELDS) as (keyof typeof FIELDS)[];
  /** Only these are sent, so a change that another user makes to another setting stays. */
  let edited = $state<Partial<Record<keyof typeof FIELDS, number>>>({});

  async function save() {
    await call('PUT', path`/jobs/${jobType.type}`, { body: edited });
    onchange();
    return `The type ${jobType.type} is saved.`;
  }
</script>

<Action label="Edit" title="Edit the type {jobType.type}" submit="Save" onopen={() => (edited = {})} run={save}>
  {#each NAMES as name (name)}
    <Setting
      {name}
      {...FIELDS[name]}
      bind:value={() => (name in edited ? edited[name] : jobType[name]), (value) => (edited[name] = value)}
    />
  {/each}
</Action>
