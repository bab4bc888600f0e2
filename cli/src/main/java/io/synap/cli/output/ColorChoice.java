package io.synap.cli.output;

/** When to use colors. */
public enum ColorChoice {
    /** Uses colors on a terminal, unless NO_COLOR is set. */
    AUTO,
    ALWAYS,
    NEVER
}
