/** System records: small internal data of the server, such as users and API keys. Data commands cannot access them. */
@NullMarked
package io.synap.engine.record;

import org.jspecify.annotations.NullMarked;
