export interface Classified {
  category: string;
  class_severity: string;
  confidence: number;
}

export interface Evidence {
  /** The id of a rule, or `correction:` or `similar:` and the id of a pattern. */
  rule: string;
  category: string | null;
  severity: string | null;
  matched: string;
  weight: number;
}

export interface Explained {
  evidence: Evidence[];
}

export const CATEGORIES = {
  code: 'code',
  infrastructure: 'infrastructure',
  configuration: 'configuration',
  external: 'external',
  none: 'no error',
};
export const SEVERITIES = ['low', 'medium', 'high', 'critical'];
