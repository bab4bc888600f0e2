/** The command {@code import folder}: copies keys, rooms, topics and queues of a data folder into a running server. */
@NullMarked
package io.synap.server.cli.folder;

import org.jspecify.annotations.NullMarked;
