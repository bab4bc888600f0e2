<script lang="ts">
  import { Action, Field } from '$ui';
  import { path } from 'synap-client';
  import { spanOf } from '../alerts/text';
  import type { Analysis } from '../analyses/api';
  import { call } from '../api';
  import type { CreatedShare } from './types';

  let { analysis, oncreated }: { analysis: Analysis; oncreated: (share: CreatedShare) => void } = $props();

  let name = $state('');
  let span = $state('');
  let password = $state('');
  let views = $state<number>();
  let redact = $state(true);

  async function create() {
    const body = {
      analysis_id: analysis.id,
      name,
      expires_in_ms: span ? spanOf(span, 'expires_in_ms') : undefined,
      password: password || undefined,
      max_views: views,
      redact,
    };
    oncreated(await call<CreatedShare>('POST', path`/${analysis.project}/share`, { body }));
    [name, span, password, views, redact] = ['', '', '', undefined, true];
  }
</script>

<Action label="Share" title="Share the report" submit="Create a link" run={create}>
  <p>Everyone with the link can read the report without a login. The report quotes examples of lines.</p>
  <Field name="name" label="Name" hint="For example, the recipient. Viewers do not see it." bind:value={name} />
  <Field
    name="expires_in_ms"
    label="Expires after"
    hint="Such as 2h or 30d. Empty: 7 days, or the server's maximum if that is less."
    bind:value={span}
  />
  <Field
    name="password"
    label="Password"
    type="password"
    autocomplete="new-password"
    placeholder="none"
    hint="At least 8 characters."
    bind:value={password}
  />
  <Field name="max_views" label="View limit" type="number" min={1} placeholder="none" bind:value={views} />
  <Field
    name="redact"
    label="Redact secrets and personal data"
    type="checkbox"
    hint="Rules find only known forms, so read an export of the report first."
    bind:value={redact}
  />
</Action>
