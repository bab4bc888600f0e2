/**
 * Command definition, execution and output. Reading order: {@code ClientCommand}, {@code CliParameter},
 * {@code CliInvocation}, {@code ResultPrinter}, {@code CliErrorReporter}.
 */
@NullMarked
package io.synap.cli.command;

import org.jspecify.annotations.NullMarked;
