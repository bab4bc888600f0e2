package io.synap.server.lifecycle.durability;

import io.synap.protocol.command.CommandSpec;
import java.util.stream.Stream;

/** The reason why a reply promises that its writes are on disk. */
enum Promise {
    /** The server has the default fsync policy. */
    POLICY,
    /** The request has {@code durability=fsync}, or WAITAOF follows it. */
    REQUEST,
    /** An extension's command waits for the disk under every policy, and so do the start and the end of a job. */
    EXTENSION;

    /** Returns the settings, together with an fsync policy under which only this promise makes a reply wait. */
    String[] withPolicy(String... settings) {
        return this == POLICY
                ? settings
                : Stream.concat(Stream.of(settings), Stream.of("persistence.fsync=os"))
                        .toArray(String[]::new);
    }

    /** To save time, most of the extensions' commands are tested only for their own promise, which is the strongest. */
    boolean appliesTo(CommandSpec command) {
        return this == EXTENSION
                ? PowerCutServer.isOfExtension(command) || command.name().matches("jobs.run|jobs.cancel")
                : !PowerCutServer.isOfExtension(command)
                        || command.name().matches("jobs\\..*|logs.create_project|logs.ingest");
    }
}
