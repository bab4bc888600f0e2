<!-- @component A message in any state, with its history. -->
<script lang="ts">
  import { count, time } from '$lib/format';
  import { nameOf } from '$lib/names';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Action, Detail, Facts, Problem, type Fact } from '$ui';
  import { SynapError } from 'synap-client';
  import { ask, REASONS, STATES, type Stored } from './api';
  import Content from './Content.svelte';

  let { queue, id, listed, onchange }: { queue: string; id: string; listed?: Stored; onchange: () => Promise<void> } =
    $props();

  /** A payload can be large, so the message is read again only when its row changes. */
  const revision = $derived(`${listed?.state} ${listed?.deliveries_total}`);
  const poll = new Poll(async (signal) => {
    void revision;
    try {
      return await ask<Stored>(queue, 'peek', { id }, signal);
    } catch (error) {
      if (error instanceof SynapError && error.code === 'MESSAGE_NOT_FOUND') return null;
      throw error;
    }
  }, Infinity);
  const close = () => route.replace({ id: undefined });

  async function redrive() {
    const { results } = await ask<{ results: { error?: string }[] }>(queue, 'redrive', { ids: [id] });
    if (results[0]?.error) throw new Error(results[0].error);
    return done('is back in the queue');
  }

  async function remove() {
    await ask(queue, 'remove', { id });
    return done('is deleted');
  }

  async function done(what: string) {
    const text = `Message ${id} ${what}.`;
    close();
    await onchange();
    return text;
  }

  function facts({ state, reason = '', error, error_base64, deliveries_total, deaths = 0 }: Stored): Fact[] {
    return [
      { name: 'State', value: STATES[state], note: state === 'dead' ? `(${REASONS[reason] ?? reason})` : undefined },
      { name: 'Last error', value: nameOf(error, error_base64) },
      { name: 'Deliveries', value: count(deliveries_total) },
      { name: 'Deaths', value: deaths > 1 ? count(deaths) : '' },
    ];
  }
</script>

<Detail title="Message {id}" onclose={close}>
  <Problem error={poll.error} />
  {#if poll.value}
    {@const { state, history = [] } = poll.value}
    {#if state === 'dead'}
      <div class="row">
        <Action primary label="Redrive" title="Redrive message {id}" run={redrive} />
        <Action danger label="Delete" title="Delete message {id}" run={remove}>
          <p>This deletes the dead letter from {queue} permanently.</p>
        </Action>
        <span class="muted">A redrive puts the message back into the queue.</span>
      </div>
    {/if}
    <Content message={poll.value} facts={facts(poll.value)} />
    {#if history.length > 0}
      <h3>History</h3>
      <Facts
        facts={history.map(({ event, at_ms, delivery }) => ({
          name: time(at_ms),
          value: event.replace('_', ' '),
          note: delivery > 0 ? `after delivery ${delivery}` : undefined,
        }))}
      />
    {/if}
  {:else if poll.value === null}
    <p>The message is not in the queue. It may have been acknowledged or deleted.</p>
  {/if}
</Detail>
