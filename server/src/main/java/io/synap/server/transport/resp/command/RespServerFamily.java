package io.synap.server.transport.resp.command;

import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.RespSharedState;
import java.util.Map;
import java.util.function.Consumer;

/** Registers the RESP handlers for connections, transactions and server administration. Stateless. */
public final class RespServerFamily {
    private RespServerFamily() {}

    /**
     * Creates the handlers for one event loop.
     *
     * @param memoryUsage executes MEMORY USAGE
     * @param familyStats adds lines to the stats section of INFO
     */
    public static void register(
            RespEventLoop loop,
            RespAdminOperations admin,
            RespCommandHandler memoryUsage,
            Consumer<Map<String, Object>> familyStats) {
        RespCommandTable table = loop.commands();
        RespSharedState shared = loop.shared();
        RespTransactionCommands.register(table);
        new RespConnectionCommands().register(table);
        new RespAuthCommands(shared.accessControl().authenticator()).register(table);
        new RespAclCommands(admin.accounts()).register(table);
        new RespClientCommands(shared, admin.accounts()).register(table);
        new RespIntrospectionCommands().register(table);
        RespReplicationCommands replication = new RespReplicationCommands(shared.node(), admin.replication());
        replication.register(table);
        new RespInfoCommand(shared, replication, admin, familyStats).register(table);
        new RespConfigCommands(shared, admin).register(table);
        new RespServerCommands(shared, admin, memoryUsage).register(table);
        new RespPersistenceCommands(shared, admin).register(table);
        new RespClusterCommands(shared.node()).register(table);
        new RespSentinelCommands(shared.node(), admin.sentinelName()).register(table);
        new RespWaitCommands(shared.node()).register(table);
        table.add(ServerCommandDescriptors.MONITOR, shared.monitors()::handleMonitor);
    }
}
