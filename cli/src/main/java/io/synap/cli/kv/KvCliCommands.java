package io.synap.cli.kv;

import static io.synap.cli.command.CliResultPrinter.count;
import static io.synap.cli.command.CliResultPrinter.done;
import static io.synap.cli.command.CliResultPrinter.field;
import static io.synap.cli.command.CliResultPrinter.number;
import static io.synap.cli.command.CliResultPrinter.result;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ConfirmationPrompt;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.AnsiStyle;
import io.synap.cli.output.CliEventLineBuilder;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.PlainTextFormatter;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import io.synap.protocol.text.Durations;
import io.synap.protocol.text.Plural;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The key-value CLI commands. A parameter is declared with its synopsis, its request field (empty if it is not sent
 * automatically) and its help text. {@code ExitCodes.NEGATIVE} is exit code 1, for a negative answer such as a missing
 * key. Stateless.
 */
public final class KvCliCommands {
    private static final int PAGE_KEYS = 1000;

    private static final CliParameter<String> KEY = CliParameter.text("KEY", "key", "");
    private static final CliParameter<List<String>> KEYS = CliParameter.texts("KEY...", "keys", "");
    private static final CliParameter<String> SOURCE = CliParameter.text("FROM", "source", "");
    private static final CliParameter<String> DESTINATION = CliParameter.text("TO", "destination", "");
    private static final CliParameter<String> VALUE =
            CliParameter.content("VALUE", "value", "Text, - for standard input, or @FILE for a file.");
    private static final CliParameter<Boolean> BASE64 = CliParameter.flag("--base64", "", "VALUE is base64.");
    private static final CliParameter<Boolean> RAW =
            CliParameter.flag("--raw", "", "Print the bytes unchanged, without a newline.");
    private static final CliParameter<Duration> TTL =
            CliParameter.time("--ttl TIME", "ttl_ms", "TTL (time to live), such as 500ms, 30s or 2d.");
    private static final CliParameter<Instant> EXPIRE_AT =
            CliParameter.instant("--at INSTANT", "expire_at_ms", "Time of expiry, such as 2030-01-31T12:00:00Z.");
    private static final CliParameter<Duration> TTL_ARGUMENT =
            CliParameter.time("[TIME]", "ttl_ms", "TTL (time to live), such as 30s.");
    private static final CliParameter<Boolean> PERSIST = CliParameter.flag("--persist", "persist", "Remove the TTL.");
    private static final CliParameter<Boolean> PRINT_OLD = CliParameter.flag("--get", "get", "Print the old value.");
    private static final CliParameter<Long> AMOUNT =
            CliParameter.number("--by N", "amount", "Amount; default: 1.").withDefault(1L);
    private static final CliParameter<Map<String, String>> KEY_VALUES =
            CliParameter.pairs("KEY=VALUE...", "", "VALUE is text, - for standard input, or @FILE for a file.");
    private static final CliParameter<Boolean> MSET_NX =
            CliParameter.flag("--nx", "", "Only if none of the keys exists.");
    private static final CliParameter<Boolean> RENAME_NX = CliParameter.flag("--nx", "", "Only if TO does not exist.");
    private static final CliParameter<String> PATTERN = CliParameter.text(
                    "[PATTERN]", "pattern", "A pattern such as user:*; default: all keys.")
            .withDefault("*");
    private static final CliParameter<Long> LIMIT = CliParameter.number(
                    "--limit N", "", "Maximum number of keys; default: 0, no limit.")
            .withDefault(0L);

    private KvCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup kv = new CliCommandGroup("kv", "Read, write and delete keys.");
        addValues(kv);
        addRangeAndCounterCommands(kv);
        addKeys(kv);
        addKeyspace(kv);
        return kv;
    }

    private static void addValues(CliCommandGroup kv) {
        kv.command("get", "Print the value of a key. Exit code 1 if the key does not exist.", KEY, RAW)
                .calls("kv.get", KvCliCommands::printValue);
        kv.command("set", "Set the value of a key. Exit code 1 if a condition such as --nx was not met.")
                .with(KEY, VALUE, BASE64)
                .with(TTL, EXPIRE_AT)
                .with(CliParameter.flag("--keep-ttl", "keep_ttl", "Keep the current TTL."))
                .with(CliParameter.flag("--nx", "nx", "Only if the key does not exist."))
                .with(CliParameter.flag("--xx", "xx", "Only if the key exists."))
                .with(CliParameter.number(
                        "--if-version N", "if_version", "Only if the key has this version; 0 if it must not exist."))
                .with(PRINT_OLD)
                .calls("kv.set", KvCliCommands::printWritten);
        kv.command("getset", "Set the value of a key and print the old value.", KEY, VALUE, BASE64, RAW)
                .calls("kv.getset", (invocation, old) -> {
                    printValue(invocation, old);
                    return ExitCodes.OK;
                });
        kv.command("getdel", "Delete a key and print its value.", KEY, RAW)
                .calls("kv.getdel", KvCliCommands::printValue);
        kv.command("getex", "Print the value of a key and change its TTL.", KEY, TTL, EXPIRE_AT, PERSIST, RAW)
                .runs(KvCliCommands::getAndExpire);
        kv.command("mget", "Print the values of several keys. Exit code 1 if one of them does not exist.", KEYS)
                .calls("kv.mget", KvCliCommands::printValues);
        kv.command("mset", "Set several keys in one atomic operation.", KEY_VALUES, MSET_NX)
                .runs(KvCliCommands::mset);
        kv.command("del", "Delete keys. Exit code 1 if none of them existed.", KEYS)
                .calls("kv.mdel", count("deleted", "Deleted", "key").okIf(result -> isPositive(result, "deleted")));
        kv.command("exists", "Check whether keys exist. Exit code 1 if one of them does not.", KEYS)
                .runs(KvCliCommands::printExists);
    }

    private static void addRangeAndCounterCommands(CliCommandGroup kv) {
        kv.command("append", "Append to the value of a key.", KEY, VALUE, BASE64)
                .calls("kv.append", done(KvCliCommands::formatLength));
        kv.command("strlen", "Print the length of a value in bytes; 0 if the key does not exist.", KEY)
                .calls("kv.strlen", number("length"));
        kv.command("getrange", "Print a byte range of a value.", KEY)
                .with(CliParameter.signed(
                        "START", "start", "Offset of the first byte; a negative offset counts from the end."))
                .with(CliParameter.signed("END", "end", "Offset of the last byte, inclusive."))
                .with(RAW)
                .calls("kv.getrange", KvCliCommands::printValue);
        kv.command("setrange", "Overwrite a byte range of a value.", KEY, VALUE, BASE64)
                .with(CliParameter.number("--offset N", "offset", "Offset in bytes at which VALUE is written.")
                        .required())
                .calls("kv.setrange", done(KvCliCommands::formatLength));
        kv.command("incr", "Increment the integer value of a key and print the result.", KEY, AMOUNT)
                .calls("kv.incr", number("value"));
        kv.command("decr", "Decrement the integer value of a key and print the result.", KEY, AMOUNT)
                .calls("kv.decr", number("value"));
        kv.command("incrbyfloat", "Add a decimal number to the value of a key and print the result.", KEY)
                .with(CliParameter.decimal("AMOUNT", "amount", ""))
                .calls("kv.incrbyfloat", number("value"));
    }

    private static void addKeys(CliCommandGroup kv) {
        kv.command("expire", "Set the TTL of a key. Exit code 1 if the key does not exist.")
                .with(KEY, TTL_ARGUMENT, EXPIRE_AT)
                .runs(KvCliCommands::expire);
        kv.command("persist", "Remove the TTL of a key. Exit code 1 if it had none.", KEY)
                .calls("kv.persist", KvCliCommands::printChanged);
        kv.command("ttl", "Print the remaining TTL of a key. Exit code 1 if the key does not exist.", KEY)
                .calls("kv.ttl", KvCliCommands::printTtl);
        kv.command("type", "Print the type of a value.", KEY)
                .calls(
                        "key.type",
                        number("type").okIf(result -> !result.get("type").text().equals("none")));
        kv.command("rename", "Rename a key.", SOURCE, DESTINATION, RENAME_NX)
                .runs(invocation -> done("OK")
                        .print(invocation, invocation.call(invocation.has(RENAME_NX) ? "key.renamenx" : "key.rename")));
        kv.command("copy", "Copy a key.", SOURCE, DESTINATION)
                .with(CliParameter.flag("--replace", "replace", "Overwrite TO if it exists."))
                .calls("key.copy", done("OK"));
        kv.command("randomkey", "Print a random key.")
                .calls(
                        "key.randomkey",
                        field("key").okIf(result -> !result.get("key").isNull()));
        kv.command("touch", "Update the last access time of keys, and print how many of them exist.", KEYS)
                .calls("kv.touch", (invocation, result) -> {
                    number("count").print(invocation, result);
                    return result.get("count").integer() == invocation.get(KEYS).size()
                            ? ExitCodes.OK
                            : ExitCodes.NEGATIVE;
                });
    }

    private static void addKeyspace(CliCommandGroup kv) {
        kv.command("keys", "List keys, one per line, in no particular order.", PATTERN)
                .alias("scan")
                .with(CliParameter.text("--prefix TEXT", "prefix", "Only keys that start with TEXT."), LIMIT)
                .runs(KvCliCommands::listKeys);
        kv.command("dbsize", "Print the number of keys.").alias("count").calls("kv.dbsize", number("size"));
        kv.command("stats", "Show statistics of all keys.").calls("kv.stats", result());
        kv.command("memory", "Print the memory usage of a key in bytes.", KEY)
                .calls("memory.usage", number("bytes").okIf(result -> isPositive(result, "bytes")));
        kv.command("flushall", "Delete all keys.", ConfirmationPrompt.YES)
                .alias("flush")
                .runs(KvCliCommands::deleteAll);
        kv.add(watch());
        kv.add(KeyJsonExporter.command());
        kv.add(KeyJsonImporter.command());
    }

    /** Builds {@code kv watch}, which is also available as the top-level command {@code watch}. */
    public static CliCommand watch() {
        return new CliCommand("watch", "Print changes of keys with their values as they happen.")
                .with(CliParameter.texts("PATTERN...", "keys", "A key, or a pattern such as user:*."))
                .with(CliParameter.text("--cursor CURSOR", "cursor", "Continue after the event with this cursor."))
                .follows("kv.watch", "watching %s; press Ctrl-C to stop", KvCliCommands::formatKeyEvent);
    }

    private static String formatKeyEvent(AnsiStyle style, WireEvent event) {
        return event.type().equals("gap")
                ? CliEventLineBuilder.gapLine(style)
                : new CliEventLineBuilder(style)
                        .time(event.get("timestamp"))
                        .kind(event.get("event").text())
                        .name(event.get("key"))
                        .detail("to", event.get("to"))
                        .detail("from", event.get("from"))
                        .content(event.get("value"))
                        .toString();
    }

    private static boolean isPositive(Value result, String field) {
        return result.get(field).integer() > 0;
    }

    private static String formatLength(Value result) {
        return "OK, " + result.get("length").integer() + " bytes";
    }

    private static int printValue(CliInvocation invocation, Value value) {
        return invocation.has(RAW) && !value.isNull()
                ? CliResultPrinter.raw(invocation, value.bytes())
                : result().okIf(stored -> !stored.isNull()).print(invocation, value);
    }

    private static int printWritten(CliInvocation invocation, Value result) {
        boolean written = result.get("written").flag();
        CliOutput output = invocation.output();
        if (invocation.has(PRINT_OLD) && !output.isJson()) {
            output.result(result.get("old_value"));
        } else {
            output.done(result, written ? "OK, version " + result.get("version").integer() : "not written");
        }
        return written ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static int printChanged(CliInvocation invocation, Value result) {
        boolean changed = result.get("result").flag();
        invocation.output().done(result, changed ? "OK" : "unchanged");
        return changed ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static int printValues(CliInvocation invocation, Value result) {
        List<String> keys = invocation.get(KEYS);
        List<Value> values = result.get("values").elements();
        List<Value> rows = new ArrayList<>();
        for (int i = 0; i < values.size(); i++) {
            rows.add(new CliResultBuilder()
                    .text("key", keys.get(i))
                    .value("value", ExportedKey.asText(values.get(i)))
                    .build());
        }
        invocation.output().rows(List.of("key", "value"), rows);
        return values.stream().noneMatch(Value::isNull) ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static int printTtl(CliInvocation invocation, Value result) {
        boolean exists = result.get("exists").flag();
        Value millis = result.get("ttl_ms");
        String text = millis.isNull() ? "never expires" : Durations.format(rounded(millis.integer()));
        invocation.output().value(result, exists ? text : "no such key");
        return exists ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    /** Rounds durations of 10 seconds or more to whole seconds. */
    private static Duration rounded(long millis) {
        return millis < 10_000 ? Duration.ofMillis(millis) : Duration.ofSeconds((millis + 500) / 1000);
    }

    private static int getAndExpire(CliInvocation invocation) {
        if (invocation.has(PERSIST) == (invocation.has(TTL) || invocation.has(EXPIRE_AT))) {
            throw invocation.usageError("use one of --ttl, --at and --persist");
        }
        return printValue(invocation, invocation.call("kv.getex"));
    }

    private static int expire(CliInvocation invocation) {
        if (invocation.has(TTL_ARGUMENT) == invocation.has(EXPIRE_AT)) {
            throw invocation.usageError("use either TIME or --at");
        }
        return printChanged(invocation, invocation.call("kv.expire"));
    }

    private static int mset(CliInvocation invocation) {
        List<CliRequestBuilder> pairs = new ArrayList<>();
        invocation
                .get(KEY_VALUES)
                .forEach((key, value) ->
                        pairs.add(new CliRequestBuilder().text("key", key).bytes("value", invocation.content(value))));
        Value result = invocation.call(
                invocation.has(MSET_NX) ? "kv.msetnx" : "kv.mset", new CliRequestBuilder().objects("pairs", pairs));
        boolean written = result.get("success").flag();
        invocation.output().done(result, written ? "OK, " + Plural.of(pairs.size(), "key") : "not written");
        return written ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static int printExists(CliInvocation invocation) {
        List<Value> rows = invocation.get(KEYS).stream()
                .map(key -> invocation.call("kv.exists", new CliRequestBuilder().text("key", key)))
                .toList();
        if (rows.size() == 1) {
            invocation
                    .output()
                    .value(rows.getFirst(), rows.getFirst().get("exists").flag() ? "yes" : "no");
        } else {
            invocation.output().rows(List.of("key", "exists"), rows);
        }
        return rows.stream().allMatch(row -> row.get("exists").flag()) ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static int listKeys(CliInvocation invocation) {
        CliOutput output = invocation.output();
        long remaining = invocation.get(LIMIT) > 0 ? invocation.get(LIMIT) : Long.MAX_VALUE;
        Optional<String> cursor = Optional.empty();
        do {
            CliRequestBuilder page = invocation.request().number("limit", Math.min(remaining, PAGE_KEYS));
            cursor.ifPresent(at -> page.text("cursor", at));
            Value result = invocation.call("kv.scan", page);
            List<Value> keys = result.get("keys").elements();
            keys.forEach(key -> output.event(key, PlainTextFormatter.of(key)));
            output.flush();
            remaining -= keys.size();
            cursor = result.get("cursor").textIfAny();
        } while (remaining > 0 && cursor.isPresent());
        return ExitCodes.OK;
    }

    private static int deleteAll(CliInvocation invocation) {
        if (!ConfirmationPrompt.isConfirmed(invocation, "Delete ALL keys?")) {
            invocation.output().note("nothing was deleted");
            return ExitCodes.NEGATIVE;
        }
        return count("flushed", "Deleted", "key").print(invocation, invocation.call("kv.flushall"));
    }
}
