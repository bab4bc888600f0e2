<!-- @component The chat about the analysis that the parameter `analysis` names, or else about the latest. -->
<script lang="ts" module>
  /** It lasts as long as the chats, so that a look at another page does not turn the model on again. */
  let onlyRules = $state(false);
</script>

<script lang="ts">
  import { second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Action, Field, Form, Problem } from '$ui';
  import { path } from 'synap-client';
  import { title, type Analysis } from '../analyses/api';
  import { list } from '../api';
  import Answer from './Answer.svelte';
  import { destination } from './api';
  import Preview from './Preview.svelte';
  import { chats, Turn } from './turn.svelte';

  let { project, providers }: { project: string; providers: string[] } = $props();

  const FIRST_QUESTION = 'What went wrong?';
  const TURNS_MAX = 50;
  /** With these two, a request stays below the server's 200,000 characters. */
  const TURNS_SENT = 10;
  const MESSAGE_CHARS_MAX = 8000;

  const chosen = $derived(route.get('analysis'));
  const key = $derived(JSON.stringify([project, chosen]));
  const turns = $derived(chats.get(key) ?? []);
  const running = $derived(turns.find((turn) => turn.running));
  const chat = $derived(path`/${project}/chat`);
  const analyses = new Poll(
    (signal) => list<Analysis>(path`/${project}/analyses`, { status: 'completed', limit: 200 }, signal),
    15_000,
  );
  const rows = $derived(analyses.value?.rows ?? []);
  const options = $derived({
    '': analyses.value && rows.length === 0 ? 'None: use the project’s patterns' : 'Latest analysis',
    ...(chosen && { [chosen]: chosen }),
    ...Object.fromEntries(rows.map((each) => [each.id, `${title(each)}, ${second(each.created_ms)}`])),
  });
  let question = $state('');
  const asked = $derived(onlyRules ? [] : providers);

  function request() {
    const earlier = turns.filter(({ result }) => result).slice(-TURNS_SENT);
    const messages = earlier.flatMap((turn) =>
      Object.entries({ user: turn.question, assistant: turn.text }).map(([role, text]) => ({
        role,
        content: text.slice(0, MESSAGE_CHARS_MAX).toWellFormed(),
      })),
    );
    return { analysis: chosen, messages, message: question.trim() || FIRST_QUESTION };
  }

  function ask() {
    if (running) return 'Wait for the answer, or stop it.';
    const body = request();
    const turn = new Turn(body.message);
    chats.set(key, [...turns, turn].slice(-TURNS_MAX));
    question = '';
    void turn.run(chat, body, asked).then(() => {
      if (turn.error) question ||= turn.question;
    });
  }

  /** Enter asks, as in other chats. It never asks the default question. */
  function pressed(event: KeyboardEvent) {
    if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    if (question.trim() && !running) ask();
  }

  function clear() {
    running?.stop();
    chats.delete(key);
  }

  /** Keeps the end of the answer and the form in view, unless the user has scrolled away. */
  function follow(form: HTMLElement) {
    let near = true;
    const measure = () => (near = form.getBoundingClientRect().top < innerHeight);
    const observer = new ResizeObserver(() => near && turns.length > 0 && form.scrollIntoView({ block: 'nearest' }));
    observer.observe(document.body);
    addEventListener('scroll', measure);
    return () => {
      observer.disconnect();
      removeEventListener('scroll', measure);
    };
  }
</script>

<Problem error={analyses.error} />
{#if turns.length > TURNS_SENT}
  <p class="muted">The page keeps the last {TURNS_MAX} questions, and the assistant gets the last {TURNS_SENT}.</p>
{/if}
{#each turns as turn (turn)}
  <p class="lines"><strong>{turn.question}</strong></p>
  <Answer {project} {turn} linksPatterns={rows.find(({ id }) => id === turn.result?.analysis)?.kind !== 'room'} />
{:else}
  <p>Ask about an analysis, for example “What is slow?” or “How do I fix it?”. The chat lasts until you reload.</p>
{/each}
<div {@attach follow}>
  <Form submit="Ask" run={ask}>
    <Field
      name="analysis"
      label="Analysis"
      {options}
      bind:value={() => chosen ?? '', (id) => route.replace({ analysis: id || undefined })}
    />
    <Field
      name="message"
      label="Question"
      type="lines"
      rows={2}
      placeholder={FIRST_QUESTION}
      hint={destination(asked)}
      onkeydown={pressed}
      bind:value={question}
    />
    {#if providers.length > 0}<Field
        name="ai"
        label="Answer without a model"
        type="checkbox"
        bind:value={onlyRules}
      />{/if}
    {#snippet buttons()}
      <Preview route={chat} body={request} />
      {#if running}<button type="button" onclick={() => running.stop()}>Stop</button>{/if}
    {/snippet}
  </Form>
</div>
{#if turns.length > 0}
  <div>
    <Action label="Clear the chat" submit="Clear" danger run={clear}>
      <p>The server keeps no copy of the chat.</p>
    </Action>
  </div>
{/if}

<style>
  div {
    scroll-margin: 1rem;
  }
</style>
