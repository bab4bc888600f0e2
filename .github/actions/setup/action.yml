name: Set up
description: Installs what the scripts in .ci expect on a machine.

runs:
  using: composite
  steps:
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
        cache: maven

    - uses: actions/setup-node@v7
      with:
        node-version: 26

    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none

    - shell: bash
      run: |
        source .ci/install.sh
        install_maven
        echo "$PWD/target/tools/bin" >>"$GITHUB_PATH"
