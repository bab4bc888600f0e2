<script lang="ts">
  import { Action, Field, Form } from '$ui';
  import { path } from 'synap-client';
  import { call } from '../api';
  import { ANSWER_MS_MAX, usage, type Choice, type Usage } from './api';

  let { project, choice, onchange }: { project: string; choice: Choice; onchange: () => void } = $props();

  const PLACES = ['First', 'Second', 'Third', 'Fourth', 'Fifth'];
  const route = $derived(path`/${project}/ai`);
  let slots = $state<{ name: string; model: string }[]>([]);
  let tested = $state('');
  const options = $derived({
    '': 'None',
    ...Object.fromEntries(choice.available.map(({ provider, type }) => [provider, `${provider} (${type})`])),
  });

  const modelOf = (name: string) => choice.available.find(({ provider }) => provider === name)?.model;

  /** The name of a model can have colons too. */
  function parts(chosen = '') {
    const [name = '', ...model] = chosen.split(':');
    return { name, model: model.join(':') };
  }

  async function change(method: string, body?: object) {
    await call(method, route, { body });
    tested = '';
    onchange();
    return 'The providers are saved.';
  }

  function save() {
    const used = slots.filter(({ name }) => name);
    return change('PUT', {
      providers: used.map(({ name, model }) => (model.trim() ? `${name}:${model.trim()}` : name)),
    });
  }

  async function test() {
    tested = 'Asking…';
    const asking = call<Usage>('POST', `${route}/test`, { timeoutMs: ANSWER_MS_MAX });
    const answer = await asking.finally(() => (tested = ''));
    const first = parts(choice.providers[0]).name;
    tested = `${answer.provider === first ? '' : `The provider ${first} has failed. `}Answered by ${usage(answer)}`;
  }
</script>

<section class="card stack" aria-label="Providers">
  <h2>Providers of this project</h2>
  {#if choice.providers.length > 0}
    <p>They are asked in this order until one answers.{choice.is_default ? " This is the server's default." : ''}</p>
    <ol>
      {#each choice.providers.map((each) => parts(each)) as { name, model }, at (at)}
        <li>{name} <span class="muted">{model || modelOf(name)}</span></li>
      {/each}
    </ol>
  {:else}
    <p>The project has none. Rules and the knowledge base answer, and nothing leaves the server.</p>
  {/if}
  {#if choice.available.length === 0}
    <p>The server has none either. Declare one in the setting <code>logs.ai.providers</code>, and restart it.</p>
  {/if}
  <div class="row">
    {#if choice.available.length > 0}
      <Action
        label="Choose"
        title="Choose providers"
        submit="Save"
        primary
        onopen={() => (slots = PLACES.map((_, at) => parts(choice.providers[at])))}
        run={save}
      >
        <p>Every reader of the project can then send redacted log text to them, which can cost money.</p>
        {#each slots.slice(0, slots.findLastIndex(({ name }) => name) + 2) as slot, at (at)}
          <div class="row">
            <Field name="provider_{at}" label="{PLACES[at]} provider" {options} bind:value={slot.name} />
            {#if slot.name}
              {const placeholder = $derived(modelOf(slot.name))}
              <Field
                name="model_{at}"
                label="{PLACES[at]} model"
                {placeholder}
                required={!placeholder}
                bind:value={slot.model}
              />
            {/if}
          </div>
        {/each}
      </Action>
    {/if}
    {#if !choice.is_default}
      <Action label="Use the default" submit="Save" run={() => change('DELETE')}>
        <p>The project then uses <code>logs.ai.default_providers</code>, and sends redacted log text to them.</p>
      </Action>
    {/if}
  </div>
  {#if choice.providers.length > 0}
    <Form inline submit="Test" run={test} />
    <p class="muted" aria-live="polite">{tested || 'The test asks one short question without logs.'}</p>
  {/if}
</section>
