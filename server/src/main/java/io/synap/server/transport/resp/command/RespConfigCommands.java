package io.synap.server.transport.resp.command;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespSharedState;
import io.synap.server.transport.resp.SubcommandDispatcher;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** CONFIG: shows and changes settings by their names in Redis. Confined to one event loop. */
final class RespConfigCommands {
    // The patterns are limited because each is compared with every setting name, on the event loop.
    private static final int PATTERNS_MAX = 1000;
    private static final int PATTERNS_BYTES_MAX = 16 * 1024;

    private final RespAdminOperations admin;
    private final RespSharedState shared;

    RespConfigCommands(RespSharedState shared, RespAdminOperations admin) {
        this.shared = shared;
        this.admin = admin;
    }

    void register(RespCommandTable table) {
        table.add(
                ServerCommandDescriptors.CONFIG,
                new SubcommandDispatcher("CONFIG")
                        .add("GET", -3, "Return settings that match patterns.", this::get)
                        .add("SET", -4, "Change settings.", this::set)
                        .add("RESETSTAT", 2, "Reset the statistics.", this::resetStatistics)
                        .add(
                                "REWRITE",
                                2,
                                "Refused: the server does not change its configuration file.",
                                RespConfigCommands::rewrite));
    }

    private void get(RespCommandContext call) {
        if (call.count() - 2 > PATTERNS_MAX || call.arguments().totalLengthFrom(2) > PATTERNS_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "CONFIG GET takes at most " + PATTERNS_MAX + " patterns, with " + PATTERNS_BYTES_MAX
                            + " bytes together");
        }
        Map<String, String> settings = new LinkedHashMap<>();
        for (int i = 2; i < call.count(); i++) {
            settings.putAll(admin.configGet(call.text(i).toLowerCase(Locale.ROOT)));
        }
        // Reports the bound port, because the configured value is 0 for an ephemeral port.
        settings.computeIfPresent("port", (name, configured) -> Integer.toString(shared.port()));
        // This limit is derived from memory.max at startup, which may have changed since.
        settings.computeIfPresent(
                "proto-max-bulk-len",
                (name, configured) ->
                        Integer.toString(call.loop().settings().limits().bulkBytesMax()));
        RespReplyEncoder reply = call.reply();
        reply.map(settings.size());
        settings.forEach((name, value) -> {
            reply.bulk(name);
            reply.bulk(value);
        });
    }

    private void set(RespCommandContext call) {
        if (call.count() % 2 != 0) {
            throw call.arityError();
        }
        List<String> pairs = new ArrayList<>(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            pairs.add(call.text(i));
        }
        CompletableFuture<Optional<String>> result = admin.configSet(pairs);
        if (result.isDone() && !result.isCompletedExceptionally()) {
            writeResult(call.reply(), result.resultNow());
        } else {
            call.caller().suspend().completeAfter(result, RespConfigCommands::writeResult);
        }
    }

    private static void writeResult(RespReplyEncoder reply, Optional<String> error) {
        error.ifPresentOrElse(reply::error, reply::ok);
    }

    private void resetStatistics(RespCommandContext call) {
        shared.statistics().reset();
        call.reply().ok();
    }

    private static void rewrite(RespCommandContext call) {
        throw RespCommandContext.error("The server is running without a config file");
    }
}
