package io.synap.server.config;

import java.util.OptionalLong;

/** The section {@code undo}. */
@ConfigSection("The undo archive, from which `synap restore --until` restores a point in time.")
public record UndoConfig(
        @Setting(
                value = "86400",
                range = "0..31536000",
                live = true,
                about = "How far back a restore can reach. Deleted data stays on disk for up to 1.25 times as long; 0"
                        + " turns the archive off, and deletes it.")
        int windowSeconds,

        @Setting(
                value = "auto",
                range = "1mb..64tb",
                live = true,
                about = "Disk space for the archive, beyond which the window shrinks; auto is 16 GB or eight snapshots,"
                        + " whichever is more, plus the archived history files, but at most half of the spare disk"
                        + " space.")
        OptionalLong bytesMax) {}
