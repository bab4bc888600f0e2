package io.synap.server.transport.http;

import io.synap.extension.http.AccessRecordSink;
import io.synap.server.control.admin.HttpConnectionRegistry;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.node.DataNode;
import org.jspecify.annotations.Nullable;

/** Supplies the commands of the HTTP server. Thread-safe. */
public interface HttpCommandProvider {
    DataNode node();

    AccessControl control();

    CommandLimits limits();

    HttpConnectionRegistry connectionRegistry();

    /** Registers the handlers of all commands on an event loop, and returns their routes. */
    HttpRouteBinder routes(CommandExecutor executor, CommandMetricsRecorder metrics);

    /** Creates the sink for one event loop's access records; returns null if requests are not recorded. */
    @Nullable
    AccessRecordSink newAccessRecordSink();

    /** Removes the members of rooms whose grace period has ended. */
    void sweepPresence();
}
