# The built-in rules. A weight from 7 names a cause, 4 to 6 a likely cause, and 1 to 3 only a subject.
rules:
  # Whether a message reports a failure, and how bad it is.
  - id: says-error
    failure: true
    any: [error, err]
    unless: [no error, 0 error, without error, error 0, error nil, error null, error none, error false, err 0, err nil, err null]
  - id: says-failed
    failure: true
    any: [fail, failed, failing, failure]
    unless: [failed 0, 0 failed, failed false, no failure, 0 failure, failure 0]
  - id: says-problem
    failure: true
    any: [exception, fatal, panic, warning, warn, cannot, could not, unable, denied,
      refused, rejected, invalid, illegal, timed out, abort, aborted, aborting, crash, crashed, not found, no such, unexpected,
      unexpectedly, abnormal, abnormally, corrupt, corrupted, broken, unavailable, unreachable, exceeded, too many, traceback,
      not allowed, not permitted, not supported, unsupported, bad, malformed, lost, missing, did not, does not exist, forbidden,
      not connected, too old, problem, critical, not responding, no response, not running, no longer, is full,
      is down, inconsistent]
  - id: recovers
    severity: low
    weight: 3
    any: [retrying, will retry, ignored, ignoring, skipping, corrected, correctable, falling back, recovered, deprecated]
  - id: stops
    severity: critical
    weight: 9
    any: [data loss, cannot start, failed to start, startup failed, cannot continue, unrecoverable, main process exited]

  # Code
  - id: logic-exception
    category: code
    weight: 9
    any: [NullPointerException, NullReferenceException, null pointer, nil pointer, nil map, ClassCastException, InvalidCastException,
      IndexOutOfBounds, out of bounds, index out of range, ConcurrentModificationException, ArithmeticException, division by zero,
      divide by zero, divided by zero, ZeroDivisionError, StackOverflowError, stack overflow, RecursionError, maximum call stack,
      TypeError, ReferenceError, RangeError, AttributeError, NameError, IndexError, UnboundLocalError, NoMethodError,
      is not a function, cannot read property, cannot read properties, undefined method, NoneType, interface conversion,
      closed channel, concurrent map, NoSuchElementException, NotImplementedError, UnsupportedOperationException,
      NegativeArraySizeException, IllegalMonitorStateException, LazyInitializationException, called ... unwrap]
  - id: misuse
    category: code
    weight: 6
    any: [IllegalStateException, IllegalArgumentException, InvalidOperationException, KeyError, ValueError, SyntaxError,
      NumberFormatException, illegal state, invalid state, unexpected state, inconsistent state, wrong state, bad state,
      invalid argument, illegal argument, invalid parameter, bad parameter, invalid handle, bad file descriptor, EBADF, EINVAL,
      already closed, already registered, already started, already initialized, not initialized, uninitialized, must be called,
      must not be, should not be, is null, was null, is nil, null value, not implemented, wrong thread, leak, leaked,
      headers already sent, invalid ... transition, unknown event, unexpected event, cannot handle, never awaited,
      not serializable, duplicate key, constraint violation, violates ... constraint, syntax error, ambiguous, bad address]
  - id: assertion
    category: code
    weight: 9
    any: [assertion, assert, invariant, should never happen, should not happen, unreachable code, kernel bug, data race]
  - id: crash
    category: code
    weight: 8
    severity: critical
    any: [segfault, segmentation fault, SIGSEGV, SIGABRT, SIGILL, SIGFPE, SEGV, signal 11, core dumped, dumped core,
      illegal instruction, invalid opcode, privileged instruction, general protection, access violation, double free,
      use after free, stack smashing, buffer overflow, heap corruption, floating point exception, unaligned access, misaligned]
  - id: trap
    category: code
    weight: 5
    any: [trap, program interrupt, program check, storage interrupt, store interrupt, data abort, page fault, protection fault,
      alignment, unimplemented, instruction address, data address, fault address, instruction pointer, program counter]
  - id: deadlock
    category: code
    weight: 7
    any: [deadlock detected, deadlock found, deadlocked, DeadlockException, goroutines are asleep, infinite loop, race condition]
  - id: unhandled
    category: code
    weight: 4
    any: [uncaught, unhandled, deadlock, converting ... to,
      panic, panicked, crashed, internal error, internal server error, status 500,
      HTTP 500, HTTP/1.0 500, HTTP/1.1 500, HTTP/2 500, HTTP/2.0 500,
      RuntimeException, RuntimeError, exited abnormally, CrashLoopBackOff, core file, core dump]
  - id: program
    category: code
    weight: 2
    any: [exception, traceback, unexpected, 'null', undefined, inconsistent, duplicate, already, illegal, invalid, unknown, overflow]

  # Infrastructure
  - id: memory
    category: infrastructure
    weight: 9
    severity: critical
    any: [out of memory, OOM, ENOMEM, cannot allocate memory, MemoryError, java heap space, GC overhead limit, bad_alloc,
      page allocation failure, not enough memory, insufficient memory, memory exhausted, memory limit exceeded]
    unless: [parity, ECC]
  - id: disk-full
    category: infrastructure
    weight: 9
    severity: critical
    any: [no space left, ENOSPC, disk full, disk is full, disk quota exceeded, not enough space, out of disk, file system full,
      filesystem full, insufficient disk, read-only file system, EROFS]
  - id: storage
    category: infrastructure
    weight: 8
    any: [I/O error, input/output error, EIO, bad sector, bad block, medium error, ext4-fs error, ext3-fs error, fsync failed,
      stale file handle, stale NFS, checksum mismatch, checksum error, CRC error, raid ... degraded, disk failure, disk error,
      mount failed, failed to mount, FailedMount, FailedAttachVolume, disk ... watermark]
  - id: hardware
    category: infrastructure
    weight: 8
    any: [machine check, MCE, hardware error, hardware failure, parity error, uncorrectable, correctable error, ECC error,
      bus error, over temperature, overheating, temperature above, fan failure, power failure, power supply, link is down,
      link down, carrier lost, PCIe ... error, fallen off the bus]
    unless: [architecture supported, reporting enabled]
  - id: device
    category: infrastructure
    weight: 4
    any: [hardware, parity, ECC, EDAC, DIMM, DDR, DRAM, SRAM, temperature, thermal, voltage, fan, power, firmware, BIOS, ACPI, PCI,
      USB, SCSI, SATA, NVMe, NIC, IRQ, NMI, DMA, TLB, sensor, battery, charging, watt, chip, ethernet, infiniband, disk, PSU, interconnect,
      file system, filesystem]
  - id: kernel
    category: infrastructure
    weight: 8
    severity: critical
    any: [kernel panic, soft lockup, hard lockup, hung task, blocked for more than, rcu ... stall, watchdog timeout]
  - id: exhausted
    category: infrastructure
    weight: 8
    any: [too many open files, EMFILE, ENFILE, too many connections, too many clients, connection slots, pool exhausted,
      pool ... exhausted, connection is not available, resource temporarily unavailable, unable to create ... thread, cannot fork,
      queue is full, queue full, table full, buffer full, no buffer space, RejectedExecutionException, worker_connections,
      MaxRequestWorkers, MaxClients, max_children, max number of clients, low memory, low on memory, memory pressure,
      disk pressure, insufficient cpu, insufficient resources, overloaded, QueuePool limit]
  - id: unreachable
    category: infrastructure
    weight: 7
    any: [connection refused, ECONNREFUSED, no route to host, EHOSTUNREACH, ENETUNREACH, network is unreachable, host is down,
      network is down, host unreachable, ETIMEDOUT, connection timed out, connect timed out, connect timeout, ConnectException,
      communications link failure, server has gone away, no live upstreams, no healthy upstream, upstream timed out,
      upstream prematurely closed, temporary failure in name resolution, EAI_AGAIN, i/o timeout, no server available]
  - id: connection
    category: infrastructure
    weight: 5
    any: [connection reset, ECONNRESET, broken pipe, EPIPE, connection ... lost, lost connection, connection ... closed,
      connection ... broken, connection ... failed, connection ... terminated, connection error, connection failure, failed to connect,
      cannot connect, could not connect, unable to connect, socket hang up, SocketException, SocketTimeoutException, EOFException,
      unexpected EOF, end of stream, ClosedChannelException, timed out, deadline exceeded, TimeoutException, not responding,
      no response, no answer, no reply,
      unreachable, is down, took too long, packet loss, reconnecting, open channel, open connection, open socket]
  - id: gateway
    category: infrastructure
    weight: 5
    any: [bad gateway, gateway timeout, service unavailable, status 5xx,
      HTTP 5xx, HTTP/1.0 5xx, HTTP/1.1 5xx, HTTP/2 5xx, HTTP/2.0 5xx]
    unless: [status 500, HTTP 500, HTTP/1.0 500, HTTP/1.1 500, HTTP/2 500, HTTP/2.0 500]
  - id: cluster
    category: infrastructure
    weight: 7
    any: [no leader, lost leader, leader ... lost, leader not available, quorum ... lost, no quorum, split brain, missed heartbeat,
      heartbeat ... failed, heartbeat timeout, node ... not ready, node ... down, lost node, node lost, replication lag,
      under replicated, not enough replicas, CLUSTERDOWN, clock skew, clock drift, probe failed, health check failed,
      FailedScheduling, pod ... evicted, lost ... executor, executor lost, failed to renew lease]
  - id: machine
    category: infrastructure
    weight: 2
    any: [timeout, network, socket, connection, node, link, memory, cpu, device, replica, quorum, leader, heartbeat, peer, slow,
      IOException, corrupt, corrupted, unavailable, packet, mount, volume, lease, disconnected]
  - id: transfer
    category: infrastructure
    weight: 3
    any: [datanode, namenode, broker, cluster, election, sock, not running, while serving,
      contacting, communication, communicating, not connected, address change, bad message,
      error reading, error writing, error sending, error receiving, failed to read, failed to write, failed to send, failed to receive,
      read error, write error, read failed, write failed, send failed, OutputStream, InputStream]

  # Configuration
  - id: setting
    category: configuration
    weight: 8
    any: [misconfigured, misconfiguration, not configured, ImproperlyConfigured, invalid configuration, invalid config,
      configuration error, config error, ConfigurationException, ConfigException, bad configuration, unknown option,
      unrecognized option, invalid option, unknown directive, unknown flag, unknown setting, unknown property,
      could not resolve placeholder, environment variable ... not, missing ... environment variable, missing required property,
      NoSuchBeanDefinitionException, no qualifying bean, CreateContainerConfigError, configmap ... not found, secret ... not found,
      address already in use, EADDRINUSE, BindException, cannot assign requested address, unit ... not found, no suitable driver,
      failed to bind, host not found in upstream]
  - id: permission
    category: configuration
    weight: 7
    any: [permission denied, EACCES, EPERM, operation not permitted, PermissionError, AccessDeniedException, AccessControlException,
      insufficient privilege, insufficient permission, requires ... permission, does not hold, not authorized to perform, avc denied,
      apparmor denied, must be root, bad ownership, is forbidden ... user, access denied for user, pg_hba.conf, NOAUTH, WRONGPASS,
      InvalidAccessKeyId, SignatureDoesNotMatch, unable to locate credentials, NoCredentialsError, invalid api key,
      password authentication failed for user]
  - id: missing-file
    category: configuration
    weight: 7
    any: [no such file, ENOENT, FileNotFoundException, FileNotFoundError, NoSuchFileException, file not found, command not found,
      executable ... not found, not a directory, not installed, NoSuchBucket, database ... does not exist, role ... does not exist,
      relation ... does not exist, column ... does not exist, unknown database, no such table, unknown topic]
  - id: missing-module
    category: configuration
    weight: 9
    any: [ClassNotFoundException, NoClassDefFoundError, UnsatisfiedLinkError, ModuleNotFoundError, ImportError, no module named,
      cannot find module, module ... not found, cannot open shared object, undefined symbol, ImagePullBackOff, ErrImagePull,
      manifest unknown, unable to load ... library, failed to load ... module]
  - id: version
    category: configuration
    weight: 7
    any: [version mismatch, unsupported version, incompatible version, UnsupportedClassVersionError, NoSuchMethodError,
      AbstractMethodError, requires ... version, exec format error, deprecated, DeprecationWarning, obsolete, no longer supported]
  - id: certificate
    category: configuration
    weight: 8
    any: [certificate ... expired, certificate verify failed, unknown authority, self signed certificate, PKIX path,
      unable to get local issuer, certificate is not valid, certificate is valid for, key values mismatch, cannot load certificate,
      no subject alternative, wrong version number, look like a TLS handshake]
  - id: unknown-name
    category: configuration
    weight: 6
    any: [UnknownHostException, ENOTFOUND, no such host, name or service not known, could not resolve host, NXDOMAIN, unknown host]
  - id: setup
    category: configuration
    weight: 4
    any: [config, configuration, conf, setting, not set, not specified, not enabled, is disabled, not supported, unsupported, incompatible,
      using default, please set, consider increasing, does not exist, failed to load, unable to load, cannot load, could not load,
      error loading, too big, too old, failed to register, failure registering, register ... failed,
      access denied, SecurityException, license, keystore, truststore]
  - id: absent
    category: configuration
    weight: 3
    any: [not found, missing, no such, cannot find, could not find, unable to find, cannot open, could not open, failed to open,
      unable to open, permission, from file, property, version, plugin, disabled, certificate, policy]

  # External
  - id: login
    category: external
    weight: 8
    severity: low
    any: [failed password, invalid user, illegal user, unknown user, user unknown, authentication failure, authentication failed,
      auth fail, not authenticate, failed to authenticate, unable to authenticate,
      failed login, login failed, login failure, invalid password, wrong password, incorrect password, bad credentials,
      invalid credentials, failed publickey, authentication attempts, account ... locked, token ... expired, expired token, jwt expired,
      invalid token, JsonWebTokenError, CSRF]
    unless: [password authentication failed for user]
  - id: scan
    category: external
    weight: 8
    severity: low
    any: [break-in attempt, port scan, brute force, SYN flooding, SQL injection, path traversal, directory traversal, ModSecurity,
      identification string, kex_exchange_identification, bad protocol version, unable to negotiate, no matching ... found,
      reverse mapping, UFW BLOCK, wp-login, phpmyadmin]
  - id: bad-request
    category: external
    weight: 8
    severity: low
    any: [bad request, invalid request, malformed request, invalid method, invalid URI, method not allowed, unsupported media type,
      payload too large, entity too large, too large body, URI too long, invalid HTTP, client sent, client denied, forbidden by rule,
      MethodArgumentNotValidException, HttpMessageNotReadableException, MissingServletRequestParameterException, DisallowedHost,
      HTTP 4xx, HTTP/1.0 4xx, HTTP/1.1 4xx, HTTP/2 4xx, HTTP/2.0 4xx, request body, limiting requests,
      status 4xx, status code 4xx, invalid ... startup packet, incomplete startup packet]
  - id: unknown-page
    category: external
    weight: 12
    severity: low
    any: [no such file ... client, client ... file does not exist]
  - id: client-left
    category: external
    weight: 8
    severity: low
    any: [ClientAbortException, client ... closed connection, client disconnected, client aborted, client timed out, closed by client,
      request aborted, client has closed, data from client, data to client, TLS handshake error from, SSL_do_handshake]
  - id: client-connection
    category: external
    weight: 8
    severity: low
    any: [connection reset, connection closed, broken pipe, not connected, ECONNRESET, EPIPE]
    with: [client address, from client, to client, by client, sshd, ftpd, smtpd]
  - id: provider
    category: external
    weight: 8
    any: [rate limit exceeded, rate limited, rate exceeded, too many requests, ThrottlingException, RequestLimitExceeded, SlowDown,
      ProvisionedThroughputExceededException, card ... declined, payment ... declined, insufficient funds, mailbox ... unavailable,
      recipient ... rejected, relay access denied]
  - id: third-party
    category: external
    weight: 9
    any: [third party, external service, external api, payment gateway, payment provider, stripe, paypal, twilio, sendgrid, mailgun,
      openai, api.github.com, slack, salesforce, auth0, okta, amazonaws.com, googleapis.com, webhook]
    with: [error, failed, failure, timeout, timed out, unavailable, refused, reset, 5xx, 429]
    unless: [invalid api key, not configured, not authorized, access denied, admission webhook, TypeError, NullPointerException]
  - id: remote-user
    category: external
    weight: 6
    any: [preauth, rhost, unauthorized, validation failed, ValidationError, invalid input, malformed, received disconnect]
  - id: caller
    category: external
    weight: 3
    any: [from client, to client, by client, client address, client ip, old client, sshd, ftpd, login, password, authentication, forbidden, remote host]
