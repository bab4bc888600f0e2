package io.synap.server.resp;

/** Commands about the connection, except CLIENT. Confined to one event loop. */
final class ConnectionCommands {
    void register(CommandTable table) {
        table.add("PING", ConnectionCommands::ping);
        table.add("ECHO", call -> call.reply().bulk(call.address(1), call.length(1)));
        table.add("SELECT", ConnectionCommands::select);
        table.add("QUIT", ConnectionCommands::quit);
    }

    private static void ping(Call call) {
        if (call.count() <= 2 && call.connection().client().isSubscriberMode()) {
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
            default -> throw call.arity();
        }
    }

    private static void select(Call call) {
        int database = DatabaseCommands.number(call.smallInteger(1));
        call.caller().client().select(database);
        call.access().select(database);
        call.reply().ok();
    }

    private static void quit(Call call) {
        call.reply().ok();
        call.connection().closeWhenSent();
    }
}
