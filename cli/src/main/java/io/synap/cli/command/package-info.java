/**
 * Command definition, execution and output. Reading order: {@code CliCommand}, {@code CliParameter},
 * {@code CliInvocation}, {@code CliResultPrinter}, {@code CliErrorReporter}.
 */
@NullMarked
package io.synap.cli.command;

import org.jspecify.annotations.NullMarked;
