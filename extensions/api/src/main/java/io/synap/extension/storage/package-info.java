/** The names of the rooms and queues of extensions, and their memory budget. */
@NullMarked
package io.synap.extension.storage;

import org.jspecify.annotations.NullMarked;
