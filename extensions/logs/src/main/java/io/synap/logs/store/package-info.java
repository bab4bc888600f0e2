/** What log analysis keeps in the server's rooms, and how it is encoded. */
@NullMarked
package io.synap.logs.store;

import org.jspecify.annotations.NullMarked;
