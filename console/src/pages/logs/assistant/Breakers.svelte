<!-- @component The circuit breakers and the cache, which all projects of the server share. Only for administrators. -->
<script lang="ts">
  import { duration, plural } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { synap } from '$lib/session.svelte';
  import { Action, figure, Problem, Table, type Column } from '$ui';

  interface Breaker {
    provider: string;
    state: keyof typeof STATES;
    failures: number;
    retry_in_ms: number;
    last_error: string;
  }

  const ROUTE = '/api/v1/circuit-breakers';
  const STATES = {
    closed: ['good', 'available'],
    half_open: ['warn', 'testing recovery'],
    open: ['bad', 'blocked'],
  };
  const found = new Poll((signal) => synap().http<{ breakers: Breaker[] }>('GET', ROUTE, { signal }));
  const columns: Column<Breaker>[] = [
    { title: 'Provider', text: (row) => row.provider, width: 8 },
    { title: 'State', cell: status, width: 16 },
    figure('Failures', 6, (row) => row.failures),
    { title: 'Last error', text: (row) => row.last_error },
    { title: 'Actions', cell: actions, width: 6 },
  ];

  async function reset(provider: string) {
    await synap().http('POST', `${ROUTE}/reset`, { body: { provider } });
    await found.refresh();
    return `The breaker of ${provider} is closed.`;
  }

  async function clear() {
    const { cleared } = await synap().http<{ cleared: number }>('POST', '/api/v1/cache/clear');
    return `Cleared ${plural(cleared, 'cached answer')}.`;
  }
</script>

{#snippet status({ state, retry_in_ms }: Breaker)}
  <span class="badge {STATES[state][0]}">{state.replace('_', ' ')}</span>
  {STATES[state][1]}{retry_in_ms > 0 ? ` for ${duration(Math.ceil(retry_in_ms / 1000) * 1000)}` : ''}
{/snippet}
{#snippet actions({ provider }: Breaker)}
  <Action label="Reset" title="Reset the breaker of {provider}" run={() => reset(provider)} />
{/snippet}

<h2>Circuit breakers of the server</h2>
<Problem error={found.error} />
<Table label="Circuit breakers" rows={found.value?.breakers} {columns} key={(row) => row.provider} empty="" />
<div>
  <Action label="Clear the cache" submit="Clear" danger run={clear}>
    <p>The cached answers of all projects are removed. Asking again can cost money.</p>
  </Action>
</div>
