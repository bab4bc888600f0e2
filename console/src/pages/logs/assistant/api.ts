import { count } from '$lib/format';

/** The providers of a project in their order, and those of the server. */
export interface Choice {
  providers: string[];
  is_default: boolean;
  available: { provider: string; type: string; model: string }[];
}

/** Of an answer of a model. */
export interface Usage {
  provider?: string;
  model?: string;
  input_tokens?: number;
  output_tokens?: number;
  cost?: number | null;
  cached?: boolean;
  truncated?: boolean;
}

export interface Result extends Usage {
  answer: string;
  answered_by: 'model' | 'rules';
  /** Why no model has answered. The answer ends with it. */
  notice?: string;
  analysis: string | null;
  pattern_ids: string[];
  knowledge_ids: string[];
}

/** Five providers, with a minute for each. */
export const ANSWER_MS_MAX = 320_000;

export function destination(providers: string[]): string {
  return providers.length > 0
    ? `Redacted log text is sent to the provider ${providers.join(', or else to ')}.`
    : 'Built-in rules answer, without a model. Nothing leaves the server.';
}

export function usage({ provider, model, input_tokens, output_tokens, cost, cached }: Usage): string {
  const tokens =
    input_tokens || output_tokens
      ? `${count(input_tokens)} tokens in, ${count(output_tokens)} out`
      : 'tokens not reported';
  const price = cached ? 'from the cache, no cost' : cost == null ? 'cost unknown' : `cost ${count(cost)}`;
  return `${model} at ${provider} · ${tokens} · ${price}`;
}
