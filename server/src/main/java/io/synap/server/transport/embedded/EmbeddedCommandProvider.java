package io.synap.server.transport.embedded;

import io.synap.server.core.command.AccessControl;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.node.DataNode;

/** Supplies the commands, so that the transport depends on no command family. Thread-safe. */
public interface EmbeddedCommandProvider {
    DataNode node();

    AccessControl control();

    CommandLimits limits();

    /** Adds the commands of all families to one event loop. */
    void register(CommandExecutor executor, CommandMetricsRecorder metrics);

    /** Removes the expired members of rooms. */
    void sweepPresence();
}
