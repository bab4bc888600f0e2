package io.synap.scripts.docs;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.synap.protocol.wire.TransactionSteps;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The routes, commands, options and settings that a server has, to compare code blocks with. Immutable. */
final class KnownApiNames {
    private static final YAMLMapper YAML = new YAMLMapper();
    private static final Pattern OF_THE_LAUNCHER = Pattern.compile("(aot|bench|build|package|test)\\b");

    private final Pattern routes;
    private final Set<String> commands;
    private final Set<String> redisCommands;
    private final Set<String> settings;
    /** Such as {@code "kv"}, {@code "kv set"} and {@code "kv set --ttl"}. */
    private final Set<String> commandLines = new HashSet<>();

    KnownApiNames(DocsTestServer server, BashRunner shell) {
        routes = Pattern.compile(server.ask("GET", "/openapi.json")
                .path("paths")
                .propertyStream()
                .map(path -> Pattern.quote(path.getKey()).replaceAll("\\{\\w+}", "\\\\E[^/]+\\\\Q"))
                .collect(Collectors.joining("|", "/ws|", "")));
        commands = server.ask("POST", "/api/v1/command", "{\"command\": \"command.list\"}")
                .at("/payload/commands")
                .valueStream()
                .map(JsonNode::asText)
                .collect(Collectors.toSet());
        redisCommands = shell.run("redis-cli -p " + server.respPort() + " --raw COMMAND LIST")
                .printed()
                .lines()
                .collect(Collectors.toSet());
        settings = found(
                        "(?m)^\\| `([a-z_]+\\.[a-z_.0-9]+)`",
                        MarkdownPage.read("docs/reference/configuration.md").prose())
                .collect(Collectors.toSet());
        Pattern.compile("__synap_at \"([^\"]*)\" \\w+' (?:-s \\S+ )?-([al]) (\\S+)")
                .matcher(shell.run("./synap completion fish").printed())
                .results()
                .forEach(each -> commandLines.add(
                        (each.group(1) + (each.group(2).equals("l") ? " --" : " ") + each.group(3)).strip()));
    }

    /** The names in the block that do not exist. */
    List<String> unknownIn(MarkdownCodeBlock block) {
        if (block.marked(MarkdownCodeBlock.UNCHECKED)) {
            return List.of();
        }
        String text = block.text();
        String shell = block.shell().replace("\\\n", " ");
        return Stream.of(
                        unknown(
                                found("(?:localhost|127\\.0\\.0\\.1):15500(/[^\\s'\"`?#<)]*[^\\s'\"`?#<)/])", text),
                                routes.asMatchPredicate()),
                        unknown(
                                found("(?:\\bcommand\"?: ?|\\.command\\()['\"](\\w+\\.\\w+)['\"]", text),
                                name -> commands.contains(name) || name.equals(TransactionSteps.REQUIRE)),
                        unknown(
                                found("redis-cli -p 6380 (?:--\\S+ )*([A-Za-z][\\w.]*)", shell),
                                name -> redisCommands.contains(name.toLowerCase(Locale.ROOT))),
                        unknown(found("--set '?([\\w.]+)=", text), settings::contains),
                        found("(?m)(?:^|[|(] ?|\\./)synap ([a-z][^|;&\\n#)]*)", shell)
                                .flatMap(this::unknownInCommandLine),
                        block.is("yaml") ? unknownSettings("", yaml(text)) : Stream.<String>empty())
                .flatMap(names -> names)
                .map(name -> block.place() + ": " + name)
                .toList();
    }

    private Stream<String> unknownInCommandLine(String line) {
        if (OF_THE_LAUNCHER.matcher(line).lookingAt()) {
            return Stream.empty();
        }
        List<String> unknown = new ArrayList<>();
        String command = "";
        for (String word : line.replaceAll("'[^']*'|\"[^\"]*\"", "TEXT").strip().split(" +", -1)) {
            String longer = (command + " " + word.replaceFirst("=.*", "")).strip();
            boolean option = word.matches("--[a-z].*");
            if (!commandLines.contains(longer)) {
                if (option || needsSubcommand(command)) {
                    unknown.add("synap " + longer);
                }
            } else if (!option) {
                command = longer;
            }
        }
        return unknown.stream().limit(1);
    }

    private boolean needsSubcommand(String command) {
        return command.isEmpty()
                || commandLines.stream().anyMatch(each -> each.startsWith(command + " ") && !each.contains("--"));
    }

    private Stream<String> unknownSettings(String name, JsonNode value) {
        if (settings.contains(name)) {
            return Stream.empty();
        }
        return value.isObject()
                ? value.propertyStream()
                        .flatMap(each ->
                                unknownSettings((name.isEmpty() ? "" : name + ".") + each.getKey(), each.getValue()))
                : Stream.of("setting " + name);
    }

    private static JsonNode yaml(String text) {
        try {
            return YAML.readTree(text);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Stream<String> unknown(Stream<String> names, Predicate<String> exists) {
        return names.filter(exists.negate());
    }

    private static Stream<String> found(String expression, String text) {
        return Pattern.compile(expression).matcher(text).results().map(each -> each.group(1));
    }
}
