package io.synap.cli.command;

import java.util.function.UnaryOperator;

/**
 * A flag that puts a text before an argument when the request is built.
 *
 * @param prefixed returns the argument with its prefix, which can depend on the argument
 */
public record CliArgumentPrefix(
        CliParameter<String> argument, CliParameter<Boolean> flag, UnaryOperator<String> prefixed) {}
