/** Tests of alerting through a whole server. */
@NullMarked
package io.synap.server.extension.alerting;

import org.jspecify.annotations.NullMarked;
