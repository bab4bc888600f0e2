<!-- @component A button that shows what a model would get. It sends nothing to one. -->
<script lang="ts">
  import { count } from '$lib/format';
  import { Action, Dialog } from '$ui';
  import { call, summary, type Counts } from '../api';
  import Passage from '../knowledge/Passage.svelte';

  interface Prompt {
    system: string;
    message: string;
    tokens: number;
    redacted: Counts;
  }
  let { route, body }: { route: string; body: () => object } = $props();

  const TITLE = 'Prompt preview';
  let prompt = $state.raw<Prompt>();

  async function load() {
    const options = { body: { ...body(), preview: true }, timeoutMs: 60_000 };
    ({ prompt } = await call<{ prompt: Prompt }>('POST', route, options));
  }
</script>

<Action label="Preview" title="Preview the prompt" run={load} />
{#if prompt}
  <Dialog label={TITLE} wide onclose={() => (prompt = undefined)}>
    <div class="row">
      <h2>{TITLE}</h2>
      <button type="button" onclick={() => (prompt = undefined)}>Close</button>
    </div>
    <p>
      Nothing was sent. It has about {count(prompt.tokens)} tokens. Values that were replaced: {summary(
        prompt.redacted,
      )}. Redaction misses names, and secrets without a known form.
    </p>
    <Passage title="Instructions" text={prompt.system} mono />
    <Passage title="Message" text={prompt.message} mono />
  </Dialog>
{/if}

<style>
  h2 {
    margin-right: auto;
  }
</style>
