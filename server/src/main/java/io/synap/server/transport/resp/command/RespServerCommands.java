package io.synap.server.transport.resp.command;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.node.DataNode;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespSharedState;
import io.synap.server.transport.resp.SubcommandDispatcher;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.stats.SlowLog;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Commands about the server. Confined to one event loop. */
final class RespServerCommands {
    /** The maximum length of an argument that an error message quotes. */
    private static final int ECHOED_CHARS_MAX = 128;

    private static final String NO_DEBUG =
            "DEBUG command not allowed. If the enable-debug-command option is set to \"local\", you can"
                    + " run it from a local connection, otherwise you need to set this option in the"
                    + " configuration file, and then restart the server.";
    private static final String NO_LATENCY_EVENTS =
            "Latency events are not monitored. SLOWLOG has the slow commands, and the metrics have histograms of"
                    + " the time that commands and fsyncs take.\n";
    /** The default number of entries of SLOWLOG GET. */
    private static final int SLOWLOG_ENTRIES_DEFAULT = 10;

    private static final String LOLWUT_ART = """
          o---o
           \\ /|   a synapse: one reaches the other,
            o o   and nothing is lost between.
        """;

    private final RespAdminOperations admin;
    private final RespCommandHandler memoryUsage;
    private final RespSharedState shared;

    RespServerCommands(RespSharedState shared, RespAdminOperations admin, RespCommandHandler memoryUsage) {
        this.admin = admin;
        this.memoryUsage = memoryUsage;
        this.shared = shared;
    }

    void register(RespCommandTable table) {
        table.add(ServerCommandDescriptors.TIME, this::time);
        table.add(ServerCommandDescriptors.LOLWUT, this::lolwut);
        table.add(ServerCommandDescriptors.DEBUG, call -> refuse(NO_DEBUG));
        table.add(ServerCommandDescriptors.MEMORY, memory());
        table.add(ServerCommandDescriptors.MODULE, modules());
        table.add(ServerCommandDescriptors.SLOWLOG, slowLog());
        table.add(ServerCommandDescriptors.LATENCY, latency());
    }

    private static void refuse(String reason) {
        throw RespCommandContext.error(reason);
    }

    private void time(RespCommandContext call) {
        Instant now = shared.node().wallClock().instant();
        call.reply().array(2);
        call.reply().bulk(Long.toString(now.getEpochSecond()));
        call.reply().bulk(Integer.toString(now.getNano() / 1000));
    }

    private void lolwut(RespCommandContext call) {
        Map<String, Object> infoFields = new HashMap<>();
        admin.info("server", infoFields::put);
        Object version = infoFields.getOrDefault("synap_version", "unreleased");
        call.reply().verbatim(LOLWUT_ART + "\nSynap ver. " + version + "\n");
    }

    private static SubcommandDispatcher modules() {
        SubcommandDispatcher modules = new SubcommandDispatcher("MODULE");
        modules.add(
                "LIST",
                2,
                "Return the modules; there are none.",
                call -> call.reply().array(0));
        for (String name : List.of("LOAD", "LOADEX", "UNLOAD")) {
            modules.add(name, -3, "Refused.", call -> refuse("this server does not support modules"));
        }
        return modules;
    }

    private SubcommandDispatcher memory() {
        return new SubcommandDispatcher("MEMORY")
                .add("USAGE", -3, "Return the bytes that a key takes.", memoryUsage)
                .add("DOCTOR", 2, "Report on memory problems.", this::memoryDoctor)
                .add("STATS", 2, "Return memory statistics.", this::memoryStatistics)
                .add(
                        "PURGE",
                        2,
                        "Accepted; memory is released automatically.",
                        call -> call.reply().ok());
    }

    private void memoryDoctor(RespCommandContext call) {
        long max = shared.node().budget().maxBytes();
        boolean full = max > 0 && shared.node().budget().usedBytes() > max / 10 * 9;
        call.reply()
                .verbatim(
                        full ? "More than nine tenths of memory.max are in use.\n" : "No memory problem was found.\n");
    }

    private void memoryStatistics(RespCommandContext call) {
        call.accessFilter().permissions().requireAll(PermissionDomain.KV, Permission.READ);
        DataNode node = shared.node();
        RespReplyEncoder reply = call.reply();
        reply.map(4);
        reply.field("total.allocated", node.engine().reservedBytes());
        reply.field("dataset.bytes", node.engine().usedBytes());
        reply.field("keys.count", node.engine().keyCount());
        reply.field(
                "keys.bytes-per-key",
                node.engine().usedBytes() / Math.max(1, node.engine().keyCount()));
    }

    private SubcommandDispatcher slowLog() {
        return new SubcommandDispatcher("SLOWLOG")
                .add("GET", -2, "Return slow commands, the newest first.", this::slowLogGet)
                .add(
                        "LEN",
                        2,
                        "Return the number of entries.",
                        call -> call.reply().integer(shared.slowLog().size()))
                .add("RESET", 2, "Remove all entries.", this::slowLogReset);
    }

    private void slowLogReset(RespCommandContext call) {
        shared.slowLog().clear();
        call.reply().ok();
    }

    private void slowLogGet(RespCommandContext call) {
        if (call.count() > 3) {
            throw SubcommandDispatcher.wrongArguments(call, "SLOWLOG");
        }
        // A count of -1 means all entries. A non-integer becomes -2, so that it fails the check below.
        long count = call.count() == 3 ? call.integerOr(2, -2) : SLOWLOG_ENTRIES_DEFAULT;
        if (count < -1) {
            throw RespCommandContext.error("count should be greater than or equal to -1");
        }
        List<SlowLog.Entry> entries = shared.slowLog().latest(count == -1 ? Long.MAX_VALUE : count);
        RespReplyEncoder reply = call.reply();
        reply.array(entries.size());
        for (SlowLog.Entry entry : entries) {
            reply.array(6);
            reply.integer(entry.id());
            reply.integer(entry.seconds());
            reply.integer(entry.micros());
            reply.array(entry.arguments().size());
            entry.arguments().forEach(reply::bulk);
            reply.bulk(entry.address());
            reply.bulk(entry.clientName());
        }
    }

    private static SubcommandDispatcher latency() {
        return new SubcommandDispatcher("LATENCY")
                .add(
                        "LATEST",
                        2,
                        "Return the latest spikes; none are kept.",
                        call -> call.reply().array(0))
                .add(
                        "HISTORY",
                        3,
                        "Return spikes of an event.",
                        call -> call.reply().array(0))
                .add("GRAPH", 3, "Draw spikes of an event.", RespServerCommands::latencyGraph)
                .add("RESET", -2, "Remove spikes.", call -> call.reply().integer(0))
                .add("DOCTOR", 2, "Report on latency.", call -> call.reply().verbatim(NO_LATENCY_EVENTS))
                .add(
                        "HISTOGRAM",
                        -2,
                        "Return latencies; see the metrics.",
                        call -> call.reply().map(0));
    }

    private static void latencyGraph(RespCommandContext call) {
        throw RespCommandContext.error("No samples available for event '"
                + RespCommandTable.cString(call.arguments(), 2, ECHOED_CHARS_MAX) + "'");
    }
}
