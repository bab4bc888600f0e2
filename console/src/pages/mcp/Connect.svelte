<!-- @component The entry for an assistant's settings. It never has the user's own token. -->
<script lang="ts">
  import { link, route } from '$lib/route.svelte';
  import { session } from '$lib/session.svelte';
  import { Copy } from '$ui';
  import Filter from '../logs/Filter.svelte';

  let { endpoint }: { endpoint: string } = $props();

  const FIELDS: { name: string; label: string; options: Record<string, string> }[] = [
    { name: 'tools', label: 'Scope', options: { '': 'Everything', logs: 'Logs', data: 'Keys, queues and rooms' } },
    { name: 'read_only', label: 'Access', options: { '': 'Read and write', true: 'Read only' } },
  ];

  const url = $derived.by(() => {
    const address = new URL(endpoint);
    for (const { name, options } of FIELDS) {
      const chosen = route.get(name);
      if (chosen && Object.hasOwn(options, chosen)) address.searchParams.set(name, chosen);
    }
    return address.href;
  });
  const headers = $derived(session.token ? { Authorization: 'Bearer KEY' } : undefined);
  const json = (list: string, entry: object) => JSON.stringify({ [list]: { synap: { ...entry, headers } } });
  const entries = $derived([
    ['Any assistant', 'Streamable HTTP', url],
    [
      'Claude Code',
      'in a shell',
      `claude mcp add --transport http synap '${url}'${headers ? " --header 'Authorization: Bearer KEY'" : ''}`,
    ],
    ['Cursor', '.cursor/mcp.json', json('mcpServers', { url })],
    ['VS Code', '.vscode/mcp.json', json('servers', { type: 'http', url })],
    ['Gemini CLI', '.gemini/settings.json', json('mcpServers', { httpUrl: url })],
    [
      'Codex',
      '.codex/config.toml',
      `[mcp_servers.synap]\nurl = "${url}"${headers ? '\nbearer_token_env_var = "SYNAP_KEY"' : ''}`,
    ],
  ] as const);
</script>

{#if headers}
  <p>
    <a href={link('users', { tab: 'keys' })}>Create an API key</a> with only the permissions that the assistant needs.
    Put it in place of <code>KEY</code>, or for Codex into the variable <code>SYNAP_KEY</code>.
  </p>
{:else}
  <p>You use this server without a login, so an assistant needs only the address.</p>
{/if}
<Filter fields={FIELDS} submit="Apply" />
<p class="muted">These choices protect against the mistakes of a model. Only permissions limit what a client can do.</p>
{#each entries as [name, place, text] (name)}
  <section class="card" aria-label={name}>
    <h2>{name} <small class="muted">{place}</small></h2>
    <div class="row"><Copy {text} what="entry" title="Copy the entry for {name}" /></div>
  </section>
{/each}

<style>
  .row > :global(code) {
    flex: 1 1 12rem;
  }
  small {
    font-weight: 400;
  }
</style>
