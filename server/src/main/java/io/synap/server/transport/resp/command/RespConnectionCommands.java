package io.synap.server.transport.resp.command;

import io.synap.server.control.account.ConnectionCommandDescriptors;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.key.RespKeyArguments;

/** Commands about the connection, except CLIENT. Confined to one event loop. */
final class RespConnectionCommands {
    void register(RespCommandTable table) {
        table.add(ConnectionCommandDescriptors.PING, RespConnectionCommands::ping);
        table.add(ConnectionCommandDescriptors.ECHO, call -> call.reply().bulk(call.address(1), call.length(1)));
        table.add(ConnectionCommandDescriptors.SELECT, RespConnectionCommands::select);
        table.add(ConnectionCommandDescriptors.QUIT, RespConnectionCommands::quit);
    }

    private static void ping(RespCommandContext call) {
        if (call.count() <= 2 && call.caller().client().isSubscriberMode()) {
            call.reply().array(2);
            call.reply().bulk("pong");
            if (call.count() == 1) {
                call.reply().bulk("");
                return;
            }
        }
        switch (call.count()) {
            case 1 -> call.reply().simple("PONG");
            case 2 -> call.reply().bulk(call.address(1), call.length(1));
            default -> throw call.arityError();
        }
    }

    private static void select(RespCommandContext call) {
        int database = RespKeyArguments.database(call.int32(1));
        call.caller().client().selectDatabase(database);
        call.access().selectDatabase(database);
        call.reply().ok();
    }

    private static void quit(RespCommandContext call) {
        call.reply().ok();
        call.connection().closeWhenSent();
    }
}
