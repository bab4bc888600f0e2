package io.synap.server.control.admin;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.server.core.command.InfoPermissionFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Handlers for server commands: info, clients, settings. Confined to one event loop. */
public final class ServerAdminHandlers {
    private final ServerAdmin admin;
    private final HttpConnectionRegistry connectionRegistry;
    private final CommandRegistry registry;

    /** Adds the commands to the registry. */
    public ServerAdminHandlers(ServerAdmin admin, HttpConnectionRegistry connectionRegistry, CommandRegistry registry) {
        this.admin = admin;
        this.connectionRegistry = connectionRegistry;
        this.registry = registry;
        registry.add(ServerCommandDescriptors.SERVER_INFO, this::info)
                .add(ServerCommandDescriptors.CLIENT_LIST, this::clients)
                .add(ServerCommandDescriptors.CLIENT_KILL, this::disconnect)
                .add(ServerCommandDescriptors.CONFIG_SHOW, this::settings)
                .add(ServerCommandDescriptors.CONFIG_RELOAD, this::reload)
                .add(ServerCommandDescriptors.CONFIG_SET, this::changeSetting)
                .add(ServerCommandDescriptors.SLOWLOG_LIST, this::slowLog)
                .add(ServerCommandDescriptors.SLOWLOG_RESET, this::resetSlowLog)
                .add(ServerCommandDescriptors.COMMAND_LIST, this::commands);
        new ReplicationHandlers(admin.replication()).register(registry);
        new PromotionHandlers(admin).register(registry);
        new ClusterHandlers(admin).register(registry);
    }

    /** Returns the server information, or one section of it. */
    private void info(CommandCall call) {
        String section = call.arguments().textOrNull(ServerCommandDescriptors.SECTION);
        Map<String, Object> info = admin.info(section == null ? "" : section);
        if (info.isEmpty()) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "there is no section '" + section + "'");
        }
        call.out().any(InfoPermissionFilter.visible(info, call.accessFilter().permissions()));
    }

    /** Lists the connections of all transports. */
    private void clients(CommandCall call) {
        ClientListWriter.begin(call.out());
        call.defer(new ClientListWriter(connectionRegistry, admin));
    }

    /** Disconnects the client with the requested ID, on any transport. */
    private void disconnect(CommandCall call) {
        if (!connectionRegistry.disconnect(call.number(0, ServerCommandDescriptors.ID.name()))) {
            throw new SynapException(ErrorCode.CLIENT_NOT_FOUND);
        }
        call.out().beginObject().name("disconnected").flag(true).endObject();
    }

    /** Lists the effective settings and their origins. */
    private void settings(CommandCall call) {
        List<Map<String, Object>> settings = admin.settings();
        write(call.out(), settings);
    }

    /** Reads the configuration file again. */
    private void reload(CommandCall call) {
        call.await(admin.reloadSettings(), changes -> write(call.out(), changes));
    }

    private void changeSetting(CommandCall call) {
        NativeByteString name = new NativeByteString();
        call.name(0, name, ServerCommandDescriptors.NAME.name());
        call.await(
                admin.changeSetting(
                        BinaryNameEscaper.escape(name.toArray()),
                        call.payload().text(ServerCommandDescriptors.SETTING_VALUE)),
                _ -> call.out().beginObject().name("success").flag(true).endObject());
    }

    private void slowLog(CommandCall call) {
        List<Map<String, Object>> entries = admin.slowLog();
        call.out().beginObject().name("entries").any(entries);
        call.out().name("count").number(entries.size()).endObject();
    }

    private void resetSlowLog(CommandCall call) {
        admin.resetSlowLog();
        call.out().beginObject().name("success").flag(true).endObject();
    }

    private static void write(ResultEncoder out, List<Map<String, Object>> settings) {
        out.beginObject().name("settings").any(settings);
        out.name("count").number(settings.size()).endObject();
    }

    private void commands(CommandCall call) {
        Set<String> names = registry.names();
        ResultEncoder out = call.out().beginObject().name("commands").beginArray();
        for (String name : names) {
            out.text(name);
        }
        out.endArray().name("count").number(names.size()).endObject();
    }
}
