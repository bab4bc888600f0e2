/** The data of log analysis in the server's rooms, and its encoding. */
@NullMarked
package io.synap.logs.store;

import org.jspecify.annotations.NullMarked;
