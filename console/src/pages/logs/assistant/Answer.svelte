<!-- @component An answer, always as plain text: a model can repeat what an attacker has written into a log. -->
<script lang="ts">
  import { Problem } from '$ui';
  import { analysisLink } from '../analyses/api';
  import { patternLink } from '../api';
  import { entryLink } from '../knowledge/api';
  import { usage } from './api';
  import type { Turn } from './turn.svelte';

  /** The patterns of the analysis of a room are not those of the project, so they cannot be linked. */
  let { project, turn, linksPatterns = false }: { project: string; turn: Turn; linksPatterns?: boolean } = $props();

  const result = $derived(turn.result);
</script>

<div class="card stack" role="group" aria-label="Answer" aria-busy={turn.running}>
  {#if result?.notice}<p class="banner warn">{result.notice}</p>{/if}
  {#if turn.text}<p class="lines">{turn.text}</p>{/if}
  {#if result?.truncated}<p class="warn">The token limit or the provider's filter truncated this answer.</p>{/if}
  <Problem error={turn.error} />
  {#if !turn.error}
    <p class="muted" aria-live="polite">
      {#if !result}
        {turn.running ? 'Answering…' : 'Stopped. The answer is not complete.'}
      {:else if result.answered_by === 'model'}
        <span class="badge warn">Model</span>
        {usage(result)} · A model can be wrong.
      {:else}
        <span class="badge">Rules</span> From rules and the knowledge base, without a model.
      {/if}
    </p>
  {/if}
  {#if result}
    <small class="row">
      {#if result.analysis}<a href={analysisLink(project, result.analysis)}>The analysis</a>{/if}
      {#each linksPatterns ? result.pattern_ids : [] as id (id)}<a href={patternLink(project, id)}>
          Pattern {id}
        </a>{/each}
      {#each result.knowledge_ids as id (id)}<a href={entryLink(project, id)}>Entry {id}</a>{/each}
    </small>
  {/if}
</div>

<style>
  small {
    column-gap: 1rem;
  }
  small:not(:has(a)) {
    display: none;
  }
</style>
