package io.synap.server.core.command;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.RedisCommandFlag;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Renders command descriptors as Markdown. An instance writes one page, and is confined to one thread. */
final class CommandDocsGenerator {
    private static final Page JOB_PAGE = new Page("Job", "guides/jobs.md");
    private static final String NOTICE = "<!-- Generated from the command descriptors by"
            + " './synap test CommandDocsGeneratorTest -Dsynap.regenerate=true'. -->\n\n";
    private static final List<String> DISPATCHERS = List.of("server.call", "server.connect", "server.mcp");
    private static final String INDEX = """
        # Command reference

        A command is called [by name](../http.md#commands-by-name) over HTTP or a WebSocket, through its HTTP routes, or over the
        [Redis protocol](../redis-compatibility.md). Upper-case commands exist only in the Redis protocol. The guides list the options
        of [subscriptions](../websocket.md#subscriptions), and the defaults of stored settings.

        | entry | meaning |
        |---|---|
        | Permission | the [actions](../../operations/security.md#permissions) that a grant must allow, and the resource type. The guide names any further ones |
        | Retry | whether a client may resend it after a lost reply: always, only [in a session](../../concepts/idempotent-retries.md), or not automatically |
        | Routes | take the arguments from the path, the query and the JSON body. A route that differs from its command has its own tables |
        | compatible | a route of the hivellm/synap-compatible API |
        | `name?` | an optional field |

        | family | commands |
        |---|--:|
        """;

    /** @param guide relative to {@code docs} */
    private record Page(String title, String guide) {
        String file() {
            return title.toLowerCase(Locale.ROOT).replace("/", "").replace(' ', '-') + ".md";
        }
    }

    private final StringBuilder out = new StringBuilder();
    /** The tables of the named types that this page links to. */
    private final Map<String, String> types = new TreeMap<>();

    private CommandDocsGenerator() {}

    /** The text of each page, by file name. */
    static Map<String, String> pages(List<CommandSpec> commands) {
        Map<Page, List<CommandSpec>> families = commands.stream()
                .collect(groupingBy(
                        CommandDocsGenerator::pageOf, () -> new TreeMap<>(Comparator.comparing(Page::file)), toList()));
        Map<String, String> pages = new TreeMap<>();
        StringBuilder index = new StringBuilder(NOTICE + INDEX);
        families.forEach((page, own) -> {
            pages.put(page.file(), new CommandDocsGenerator().render(page, own));
            index.append("| [%s](%s) | %s |\n".formatted(page.title(), page.file(), own.size()));
        });
        pages.put("README.md", index.toString());
        return pages;
    }

    /** Extensions and administration share families, so the prefix of a name takes precedence. */
    private static Page pageOf(CommandSpec command) {
        return switch (command.name().replaceFirst("\\..*", "")) {
            case "jobs" -> JOB_PAGE;
            case "monitor", "replay", "trace" -> new Page("API monitoring", "guides/api-monitoring/README.md");
            case "benchmark" -> new Page("Benchmark", "operations/performance.md#built-in-benchmark");
            case "auth", "apikey", "user", "role" -> new Page("Account", "operations/security.md");
            case "cluster" -> new Page("Cluster", "operations/cluster.md");
            case "transaction" -> new Page("Transaction", "guides/transactions.md");
            default -> familyPageOf(command);
        };
    }

    private static Page familyPageOf(CommandSpec command) {
        return switch (command.family()) {
            case KV, KEY -> new Page("Key", "guides/keys.md");
            case HASH -> new Page("Hash", "guides/collections.md");
            case LIST -> new Page("List", "guides/collections.md");
            case SET -> new Page("Set", "guides/collections.md");
            case SORTED_SET -> new Page("Sorted set", "guides/collections.md");
            case GEO -> new Page("Geo", "guides/collections.md");
            case BITMAP -> new Page("Bitmap", "guides/collections.md");
            case HYPERLOGLOG -> new Page("HyperLogLog", "guides/collections.md");
            case SCRIPT -> new Page("Script", "guides/transactions.md#lua-scripts");
            case STREAM -> new Page("Stream", "guides/streams.md");
            case TOPIC -> new Page("Topic", "guides/topics.md");
            case GROUP -> new Page("Exclusive group", "guides/consumer-groups.md");
            case QUEUE -> new Page("Queue", "guides/queues.md");
            case JOB -> JOB_PAGE;
            case PUBSUB -> new Page("Pub/sub", "guides/pubsub.md");
            case PRESENCE -> new Page("Presence", "guides/streams.md#presence");
            case LOGS -> new Page("Log", "guides/logs/README.md");
            case CONNECTION -> new Page("Connection", "operations/connections.md");
            case SERVER -> new Page("Server", "README.md");
        };
    }

    private String render(Page page, List<CommandSpec> commands) {
        out.append(NOTICE)
                .append("# %s commands\n\n[Guide](../../%s) · [Notation](README.md)\n"
                        .formatted(page.title(), page.guide()));
        commands.forEach(this::append);
        if (!types.isEmpty()) {
            out.append("\n## Types\n");
            types.forEach((name, table) -> out.append("\n### Type %s\n%s".formatted(name, table)));
        }
        return out.toString();
    }

    private void append(CommandSpec command) {
        boolean hasRedisName = !command.redisName().isEmpty();
        boolean redisOnly =
                hasRedisName && !command.isCallableByName() && command.routes().isEmpty();
        out.append("\n## %s\n\n%s\n\n"
                .formatted(redisOnly ? command.redisName() : command.name(), escape(command.summary())));
        if (hasRedisName && !redisOnly) {
            out.append("- Redis: `%s`\n".formatted(command.redisName()));
        }
        if (!command.routes().isEmpty()) {
            out.append(command.routes().stream()
                    .map(CommandDocsGenerator::route)
                    .collect(joining(
                            ", ",
                            command.isCallableByName() ? "- Routes: " : "- Routes (not callable by name): ",
                            "\n")));
        }
        out.append(
                        DISPATCHERS.contains(command.name())
                                ? "- Permission and retry: as for the command that it executes\n"
                                : "- Permission: %s\n- Retry: %s\n".formatted(permission(command), retry(command)))
                .append(table("argument", command.argumentsNotInPath("")))
                .append(table("reply", command.resultSchema()));
        command.routes().forEach(route -> appendDifferences(command, route));
    }

    private void appendDifferences(CommandSpec command, CommandRoute route) {
        FieldSchema arguments = command.argumentsNotInPath(route.template());
        FieldSchema query = route.queryOf(command);
        FieldSchema body = route.requestOf(command);
        String tables =
                query.and(body).names().equals(arguments.names()) ? "" : table("query", query) + table("body", body);
        String reply = table("reply", route.responseOf(command));
        if (!reply.equals(table("reply", command.resultSchema()))) {
            tables += reply;
        }
        if (!tables.isEmpty()) {
            out.append("\n%s:\n%s".formatted(route(route), tables));
        }
    }

    private static String route(CommandRoute route) {
        return "`%s %s`%s"
                .formatted(
                        route.method(), route.template(), route.dialect() == ApiDialect.SHORT ? " (compatible)" : "");
    }

    private static String permission(CommandSpec command) {
        if (command.has(RedisCommandFlag.NO_AUTH)) {
            return "no authentication";
        }
        if (command.isForEveryone()) {
            return "any authenticated client";
        }
        return command.requiredPermissions().stream()
                        .map(permission -> "`" + permission.text() + "`")
                        .collect(joining(" and "))
                + " on `" + command.domain().text() + "`"
                + (command.has(CommandTrait.AUTHORIZES_STEPS)
                        ? ", or `read` or `write` on `queue` or `stream`; and the permissions of each step"
                        : "");
    }

    private static String retry(CommandSpec command) {
        return switch (command.retrySafety()) {
            case FREELY -> "always";
            case IN_SESSION -> "in a session";
            case NEVER -> "not automatically";
        };
    }

    private String table(String heading, FieldSchema schema) {
        List<String> rows = new ArrayList<>();
        Field value = schema.singleValue();
        if (value != null) {
            rows.add(row("(value)", value));
        } else if (heading.equals("reply") && !schema.typeName().isEmpty()) {
            return "\nReply: " + type(schema) + "\n";
        }
        addRows(rows, "", value == null ? schema : value.type());
        return rows.isEmpty()
                ? ""
                : "\n| %s | type | description |\n|---|---|---|\n%s".formatted(heading, String.join("", rows));
    }

    /** Anonymous objects have no table of their own, so their fields follow their parent. */
    private void addRows(List<String> rows, String prefix, JsonType type) {
        switch (type) {
            case FieldSchema schema
            when prefix.isEmpty() || schema.typeName().isEmpty() -> {
                for (Field field : schema.fields()) {
                    String name = prefix.isEmpty() ? field.name() : prefix + "." + field.name();
                    rows.add(row("`" + name + (field.required() ? "`" : "?`"), field));
                    addRows(rows, name, field.type());
                }
            }
            case JsonType.ArrayOf array -> addRows(rows, prefix + "[]", array.items());
            case JsonType.MapOf map -> addRows(rows, prefix + ".*", map.values());
            case JsonType.AnyOf any -> any.alternatives().forEach(each -> addRows(rows, prefix, each));
            case FieldSchema _, JsonType.Scalar _, JsonType.Range _, JsonType.Choice _ -> {}
        }
    }

    private String row(String name, Field field) {
        return "| %s | %s | %s |\n".formatted(name, type(field.type()), escape(field.description()));
    }

    private String type(JsonType type) {
        return switch (type) {
            case JsonType.Scalar scalar -> scalar.kind();
            case JsonType.Range range ->
                range.kind()
                        + (range.kind().equals("string") ? ", length " : ", ")
                        + (range.max() == Long.MAX_VALUE ? "≥ " + range.min() : range.min() + " to " + range.max());
            case JsonType.Choice choice ->
                choice.equals(JsonType.ERROR_CODE) ? "error code" : "`" + String.join("`, `", choice.values()) + "`";
            case JsonType.ArrayOf array -> "array of " + type(array.items());
            case JsonType.MapOf map -> "map of " + type(map.values());
            case JsonType.AnyOf any ->
                any.alternatives().stream().map(this::type).collect(joining(" or "));
            case FieldSchema schema -> schema.typeName().isEmpty() ? "object" : link(schema);
        };
    }

    private String link(FieldSchema schema) {
        String name = schema.typeName();
        // A recursive type refers to itself by its name alone, so this recursion ends.
        if (!schema.isEmpty() && !types.containsKey(name)) {
            types.put(name, table("field", schema));
        }
        return "[%s](#type-%s)".formatted(name, name.toLowerCase(Locale.ROOT));
    }

    /** Descriptions are plain text. */
    private static String escape(String text) {
        return text.replaceAll("[\\\\|<*\\[]|(?<![A-Za-z0-9])_", "\\\\$0");
    }
}
