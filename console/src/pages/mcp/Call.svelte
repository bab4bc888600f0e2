<!-- @component The form for the arguments of a tool, made from its schema, and the result of the last call. -->
<script lang="ts">
  import { count } from '$lib/format';
  import { route } from '$lib/route.svelte';
  import { Action, Dialog, Field, Form, Payload } from '$ui';
  import { stringifyJson } from 'synap-client';
  import { untrack } from 'svelte';
  import { argumentsOf, rpc, type Argument, type Tool, type ToolResult } from './api';
  import Effect from './Effect.svelte';

  let { tool, kept = $bindable() }: { tool: Tool; kept: Record<string, string> } = $props();

  type Arguments = Record<string, unknown>;
  const KEPT = ['project', 'key', 'queue', 'room'];
  const LONG = ['value', 'payload', 'description'];

  const { properties, required } = $derived(tool.inputSchema);
  const tiers = $derived(properties.tier?.enum ?? []);
  const tier = $derived(tiers.find((each) => each === route.get('tier')) ?? 'standard');
  const typed = $state(untrack(() => ({ ...kept })));
  let asking = $state.raw<Arguments>();
  let last = $state.raw<{
    given: Arguments;
    text: string;
    meta: ToolResult['_meta'];
    cursor?: string;
    link?: string;
  }>();

  function optionsOf({ type, enum: choices }: Argument): Record<string, string> | undefined {
    const all = type === 'boolean' ? ['true', 'false'] : choices;
    return all && { '': 'not set', ...Object.fromEntries(all.map((each) => [each, each])) };
  }

  function set(name: string, text: string) {
    typed[name] = text;
    if (KEPT.includes(name)) kept[name] = text;
  }

  async function submit() {
    const given = argumentsOf(tool, { ...typed, tier });
    last = undefined;
    if (tool.annotations.destructiveHint) asking = given;
    else await call(given);
  }

  async function call(given: Arguments) {
    const { content, isError, _meta } = await rpc<ToolResult>('tools/call', { name: tool.name, arguments: given });
    const text = content.map((each) => each.text).join('\n');
    if (isError) throw new Error(text.replaceAll('\n', '; '));
    const { cursor, link }: { cursor?: string; link?: string } = JSON.parse(text);
    last = { given, text, meta: _meta, cursor, link: link?.match(/#\/.*/)?.[0] };
    asking = undefined;
  }
</script>

<svelte:window onhashchange={() => (asking = undefined)} />

<p><Effect {...tool.annotations} /> · {tool.description}</p>
{#if tool.annotations.openWorldHint}
  <p class="banner warn">This tool can send data to an AI provider, which can cost money.</p>
{/if}
<div class="columns">
  <Form submit="Call" danger={tool.annotations.destructiveHint} run={submit}>
    {#each Object.entries(properties).filter(([name]) => name !== 'tier') as [name, argument] (name)}
      {const { type, description } = $derived(argument)}
      <Field
        {name}
        label={required.includes(name) ? `${name} (required)` : name}
        type={type === 'object' || type === 'array' || LONG.includes(name) ? 'lines' : 'text'}
        options={optionsOf(argument)}
        placeholder={{ object: '{"name": "value"}', array: 'one per line', integer: 'a number' }[type]}
        hint={description}
        bind:value={() => typed[name] ?? '', (text) => set(name, text)}
      />
    {/each}
    <Field
      name="tier"
      label="tier"
      options={Object.fromEntries(tiers.map((each) => [each, each]))}
      hint={properties.tier?.description}
      bind:value={() => tier, (each) => route.replace({ tier: each })}
    />
  </Form>
  {#if last}
    {const { given, text, meta, cursor, link } = $derived(last)}
    {const { 'io.synap/tokens': tokens, 'io.synap/budget': budget } = $derived(meta)}
    <section class="stack" aria-label="Result" tabindex="-1" {@attach (result) => result.focus()}>
      <div>
        <h3>{count(tokens)} of {count(budget)} tokens, tier {meta['io.synap/tier']}</h3>
        <progress aria-label="Token budget used" max={budget} value={tokens}></progress>
        <small class="muted">This is a conservative estimate. The assistant reads the view Text.</small>
      </div>
      <Payload label="Answer" value={text} />
      <div class="row">
        {#if cursor}<Action label="Next page" run={() => call({ ...given, cursor })} />{/if}
        {#if link}<a href={link}>Show in the console</a>{/if}
      </div>
    </section>
  {/if}
</div>
{#if asking}
  {const given = $derived(asking)}
  <Dialog label="Call {tool.name}" onclose={() => (asking = undefined)}>
    <h2>Call {tool.name}</h2>
    <Form submit="Call" danger run={() => call(given)} oncancel={() => (asking = undefined)}>
      <p>This tool overwrites or removes real data. That cannot be undone.</p>
      <Payload label="Arguments" value={stringifyJson(given)} />
    </Form>
  </Dialog>
{/if}

<style>
  .columns {
    gap: 1.5rem;
  }
  section {
    outline: 0;
  }
  progress {
    width: 100%;
  }
</style>
