/** The rooms and queues of extensions: their names, their memory budget, and blocking access to them. */
@NullMarked
package io.synap.extension.storage;

import org.jspecify.annotations.NullMarked;
