<!-- @component One analysis: its progress, and then its result. -->
<script lang="ts">
  import { duration, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { Problem } from '$ui';
  import { path } from 'synap-client';
  import { call } from '../api';
  import { analysisLink, input, title, type Analysis } from './api';
  import End from './End.svelte';
  import { Progress } from './progress.svelte';
  import Result from './Result.svelte';
  import Status from './Status.svelte';
  import Uses from './Uses.svelte';

  let { project, id }: { project: string; id: string } = $props();

  const shown: Poll<Analysis> = new Poll(
    (signal) => call<Analysis>('GET', path`/${project}/analyses/${id}`, { signal }),
    () => (shown.value?.ended_ms ? Infinity : 5000),
  );
  const progress = new Progress(
    () => ({ project, analysis_id: id }),
    () => shown.value?.ended_ms || shown.refresh(),
  );
</script>

<div><a href={analysisLink(project)}>All analyses</a></div>
<Problem error={shown.error ?? progress.error} />
{#if shown.value}
  {const analysis = $derived(shown.value)}
  {const { created_ms, ended_ms, result, error, status } = $derived(analysis)}
  {const state = $derived(progress.of(analysis))}
  <div class="row">
    <h2><bdi>{title(analysis)}</bdi></h2>
    <Status {...state} />
    <span class="muted">
      {#if analysis.name}<bdi>{input(analysis)}</bdi>;{/if}
      started {second(created_ms)}{ended_ms ? `, took ${duration(ended_ms - created_ms)}` : ''}
    </span>
    {#if ended_ms === null}<End {analysis} onchange={shown.refresh} />{/if}
  </div>
  {#if result}
    <Uses {analysis} />
    <Result {analysis} {result} />
  {:else if ended_ms === null}
    <progress aria-label="Progress" max="100" value={state.progress}></progress>
    <p class="muted">The analysis continues if you leave this page.</p>
  {:else}
    <p class="banner {status === 'failed' ? 'bad' : 'muted'}">There is no result: {error}.</p>
  {/if}
{/if}

<style>
  span {
    margin-right: auto;
  }
  progress {
    width: 100%;
  }
</style>
