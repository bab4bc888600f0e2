package io.synap.cli.command;

/** A flag that puts a text before an argument when the request is built. */
public record CliArgumentPrefix(CliParameter<String> argument, CliParameter<Boolean> flag, String text) {}
