<!-- @component The entries that fit a pattern or a text, each with its score and the reasons for it. -->
<script lang="ts">
  import { plural } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { Problem } from '$ui';
  import { path } from 'synap-client';
  import { call } from '../api';
  import { entryLink, type Suggested } from './api';
  import Passage from './Passage.svelte';
  import Votes from './Votes.svelte';

  let { project, about }: { project: string; about: { pattern_id: string } | { text: string } } = $props();

  const WEAK = 0.5;
  const found = new Poll(
    (signal) => call<Suggested>('POST', path`/${project}/knowledge-suggestions`, { body: about, signal }),
    Infinity,
  );
  export const refresh = found.refresh;
</script>

<Problem error={found.error} />
{#if found.value}
  {const { suggestions, entries_without_vector: waiting } = $derived(found.value)}
  {#if waiting > 0}<p class="warn">
      {plural(waiting, 'entry', 'entries')} could not be compared semantically yet.
    </p>{/if}
  {#each suggestions as { id, own, score, reasons, title, cause, solution } (id)}
    <article class="card stack" aria-label={title}>
      <div>
        <div class="row">
          <h3><a href={entryLink(project, id)}>{title}</a></h3>
          <span class="badge {score < WEAK ? 'warn' : 'good'}">
            score {score.toFixed(2)}{score < WEAK ? ': a hint' : ''}
          </span>
          {#if !own}<span class="badge muted">from another project</span>{/if}
        </div>
        <small class="muted">
          {reasons.map((each) => `${each.kind} ${each.score.toFixed(2)}: ${each.detail}`).join(' · ')}
        </small>
      </div>
      <div class="columns">
        <Passage title="Cause" text={cause} />
        <Passage title="Solution" text={solution} />
      </div>
      <Votes {project} {id} onchange={refresh} />
    </article>
  {:else}
    <p class="muted">No knowledge base entry matches.</p>
  {/each}
{/if}
