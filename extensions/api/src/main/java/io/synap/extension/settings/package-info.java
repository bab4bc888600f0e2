/** Settings that both the server and an extension read. */
@NullMarked
package io.synap.extension.settings;

import org.jspecify.annotations.NullMarked;
