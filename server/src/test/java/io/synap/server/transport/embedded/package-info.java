@NullMarked
package io.synap.server.transport.embedded;

import org.jspecify.annotations.NullMarked;
