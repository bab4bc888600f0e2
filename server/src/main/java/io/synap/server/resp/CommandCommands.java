package io.synap.server.resp;

import io.synap.protocol.resp.Glob;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.command.CommandCatalogue;
import io.synap.server.command.CommandFlag;
import io.synap.server.command.CommandSpec;
import io.synap.server.command.KeySpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** COMMAND: describes all commands. Confined to one event loop. */
final class CommandCommands {
    /** A command, or a subcommand with the specification of its command. */
    private record Named(String name, CommandSpec spec, int arity, KeySpec keys, List<Named> subcommands) {
        boolean accepts(int arguments) {
            return arity >= 0 ? arguments == arity : arguments >= -arity;
        }
    }

    /** The arity of subcommands that take a key, although their command has none. Cluster clients look for the key there. */
    private static final Map<String, Integer> KEY_SUBCOMMANDS = new TreeMap<>(Map.of(
            "memory|usage", -3, "object|encoding", 3, "object|freq", 3, "object|idletime", 3, "object|refcount", 3));

    private final NameTable<Named> byName = new NameTable<>();
    private final List<Named> all = new ArrayList<>();
    private final Subcommands subcommands = new Subcommands("COMMAND");

    void register(CommandTable table) {
        for (CommandSpec spec : CommandCatalogue.ALL) {
            if (!spec.redisName().isEmpty()) {
                String name = spec.redisName().toLowerCase(Locale.ROOT);
                Named named = new Named(name, spec, spec.arity(), spec.keys(), keySubcommands(name, spec));
                byName.put(spec.redisName(), named);
                all.add(named);
            }
        }
        subcommands.add(
                "COUNT",
                2,
                "Return the number of commands.",
                call -> call.reply().integer(all.size()));
        subcommands.add("INFO", -2, "Describe commands.", this::info);
        subcommands.add("DOCS", -2, "Explain commands.", this::docs);
        subcommands.add("LIST", -2, "Return the names of commands.", this::list);
        subcommands.add("GETKEYS", -4, "Return the keys of a command.", this::getKeys);
        table.add("COMMAND", subcommands.alone(this::command));
    }

    private static List<Named> keySubcommands(String name, CommandSpec spec) {
        return KEY_SUBCOMMANDS.entrySet().stream()
                .filter(each -> each.getKey().startsWith(name + "|"))
                .map(each -> new Named(each.getKey(), spec, each.getValue(), KeySpec.AFTER_SUBCOMMAND, List.of()))
                .toList();
    }

    private void command(Call call) {
        call.reply().array(all.size());
        all.forEach(each -> describe(call.reply(), each));
    }

    private @Nullable Named named(Call call, int argument) {
        return byName.get(call.address(argument), call.length(argument));
    }

    private void info(Call call) {
        if (call.count() == 2) {
            call.reply().array(all.size());
            all.forEach(each -> describe(call.reply(), each));
            return;
        }
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            Named wanted = named(call, i);
            if (wanted == null) {
                call.reply().nullBulk();
            } else {
                describe(call.reply(), wanted);
            }
        }
    }

    private static void describe(Reply reply, Named command) {
        CommandSpec spec = command.spec();
        KeySpec keys = command.keys();
        reply.array(10);
        reply.bulk(command.name());
        reply.integer(command.arity());
        reply.set(spec.flags().size() + (keys.isByKeyword() ? 1 : 0));
        spec.flags().forEach(flag -> reply.simple(flag.text()));
        if (keys.isByKeyword()) {
            reply.simple("movablekeys");
        }
        reply.integer(keys.first());
        reply.integer(keys.last());
        reply.integer(keys.step());
        List<String> categories = categories(spec);
        reply.set(categories.size());
        categories.forEach(reply::simple);
        reply.set(0);
        describeKeys(reply, spec, keys);
        reply.array(command.subcommands().size());
        command.subcommands().forEach(each -> describe(reply, each));
    }

    private static List<String> categories(CommandSpec spec) {
        List<String> categories = new ArrayList<>();
        if (spec.has(CommandFlag.WRITE)) {
            categories.add("@write");
        }
        if (spec.has(CommandFlag.READONLY)) {
            categories.add("@read");
        }
        if (!spec.family().category().isEmpty()) {
            categories.add(spec.family().category());
        }
        if (spec.has(CommandFlag.ADMIN)) {
            categories.add("@admin");
            categories.add("@dangerous");
        }
        categories.add(spec.has(CommandFlag.FAST) ? "@fast" : "@slow");
        return categories;
    }

    private static void describeKeys(Reply reply, CommandSpec spec, KeySpec keys) {
        if (!keys.any()) {
            reply.set(0);
            return;
        }
        reply.set(1);
        reply.map(3);
        reply.bulk("flags");
        reply.set(2);
        reply.simple(spec.has(CommandFlag.WRITE) ? "RW" : "RO");
        reply.simple(spec.has(CommandFlag.WRITE) ? "update" : "access");
        describeSearch(reply, keys);
        reply.bulk("find_keys");
        reply.map(2);
        reply.field("type", "range");
        reply.bulk("spec");
        reply.map(3);
        reply.field("lastkey", keys.isByKeyword() || keys.last() < 0 ? -1 : keys.last() - keys.first());
        reply.field("keystep", keys.isByKeyword() ? 1 : keys.step());
        reply.field("limit", keys.isByKeyword() ? 2 : 0);
    }

    private static void describeSearch(Reply reply, KeySpec keys) {
        reply.bulk("begin_search");
        reply.map(2);
        if (keys.isByKeyword()) {
            reply.field("type", "keyword");
            reply.bulk("spec");
            reply.map(2);
            reply.field("keyword", keys.keyword());
            reply.field("startfrom", 1);
        } else {
            reply.field("type", "index");
            reply.bulk("spec");
            reply.map(1);
            reply.field("index", keys.first());
        }
    }

    private void docs(Call call) {
        List<Named> wanted = new ArrayList<>();
        if (call.count() == 2) {
            wanted.addAll(all);
        }
        for (int i = 2; i < call.count(); i++) {
            Named one = named(call, i);
            if (one != null) {
                wanted.add(one);
            }
        }
        Reply reply = call.reply();
        reply.map(wanted.size());
        for (Named each : wanted) {
            reply.bulk(each.name());
            reply.map(3);
            reply.field("summary", each.spec().summary());
            reply.field("since", "1.0.0");
            reply.field("group", each.spec().family().group());
        }
    }

    private void list(Call call) {
        List<String> names = new ArrayList<>();
        if (call.count() == 2) {
            all.forEach(each -> names.add(each.name()));
        } else if (call.count() == 5 && call.is(2, "FILTERBY") && call.is(3, "PATTERN")) {
            String pattern = call.text(4).toLowerCase(Locale.ROOT);
            Glob glob = new Glob(pattern.getBytes(StandardCharsets.ISO_8859_1));
            for (Named each : all) {
                if (glob.matches(each.name())) {
                    names.add(each.name());
                }
            }
        } else if (call.count() == 5 && call.is(2, "FILTERBY") && call.is(3, "ACLCAT")) {
            String category = "@" + call.text(4).toLowerCase(Locale.ROOT);
            for (Named each : all) {
                if (categories(each.spec()).contains(category)) {
                    names.add(each.name());
                }
            }
        } else if (call.count() != 5 || !call.is(2, "FILTERBY") || !call.is(3, "MODULE")) {
            throw Call.syntax();
        }
        call.reply().set(names.size());
        names.forEach(call.reply()::bulk);
    }

    private void getKeys(Call call) {
        Named command = named(call, 2);
        if (command == null) {
            throw Call.error("Invalid command specified");
        }
        Named wanted = command.subcommands().stream()
                .filter(each -> each.name().equalsIgnoreCase(command.name() + "|" + call.text(3)))
                .findFirst()
                .orElse(command);
        KeySpec keys = wanted.keys();
        if (!keys.any()) {
            throw Call.error("The command has no key arguments");
        }
        int count = call.count() - 2;
        if (!wanted.accepts(count)) {
            throw Call.error("Invalid number of arguments specified for command");
        }
        List<Integer> found = keys(keys, call.arguments(), 2);
        if (found.isEmpty()) {
            throw Call.error("Invalid arguments specified for command");
        }
        RespArguments arguments = call.arguments();
        call.reply().array(found.size());
        for (int each : found) {
            call.reply().bulk(arguments.address(each), arguments.length(each));
        }
    }

    /**
     * Which arguments are keys.
     *
     * @param name the argument that is the name of the command
     */
    static List<Integer> keys(KeySpec keys, RespArguments arguments, int name) {
        int count = arguments.count();
        int first = name + keys.first();
        int last = Math.min(count - 1, keys.last() < 0 ? count + keys.last() : name + keys.last());
        if (keys.isByKeyword()) {
            int keyword = name + 1;
            while (keyword < count && !arguments.is(keyword, keys.keyword())) {
                // The names of a group and its consumer can be any word.
                keyword += arguments.is(keyword, "GROUP") ? 3 : 1;
            }
            first = keyword + 1;
            last = keyword + (count - first) / 2;
        }
        List<Integer> found = new ArrayList<>();
        for (int i = first; keys.any() && i <= last; i += Math.max(1, keys.step())) {
            found.add(i);
        }
        return found;
    }
}
