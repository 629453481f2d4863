# Copy this to .github/actions/pawl-sim/action.yml. servers.yml beside it is a workflow that uses it.
name: pawl-sim
description: Runs one shard of a simulation campaign, and keeps its results and the evidence of its failures.
inputs:
  scenario:
    description: The scenario file.
    required: true
  runs:
    description: The number of seeds of all shards together.
    default: "100"
  shard:
    description: This job's share of the seeds, as I/N.
    default: 1/1
  round:
    description: Each round has other seeds. By default a new run of the workflow is a new round.
    default: ${{ github.run_number }}
  options:
    description: Further options of `pawl-sim run`, separated by spaces.
    default: ""
runs:
  using: composite
  steps:
    - name: Install what containers need
      shell: bash
      env:
        SCENARIO: ${{ inputs.scenario }}
      run: |
        sed 's/#.*//' "$SCENARIO" | grep -E '\b(compose|images?) *:' > /dev/null || exit 0
        sudo apt-get update && sudo apt-get install -y skopeo umoci
        # Ubuntu 24.04 forbids user namespaces by default. Earlier versions lack the setting.
        sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0
        # An image may have files that even their owner cannot read, except as root of a user namespace.
        echo "PAWL_AS_OWNER=unshare -Ur" >> "$GITHUB_ENV"
    - name: Restore the disks that `prepare` has made, and the unpacked images
      uses: actions/cache@v4
      with:
        path: ~/pawl-sim-cache.tar
        # pawl-sim checks each entry against what it was made from, so an old cache is safe.
        key: pawl-sim-${{ inputs.scenario }}-${{ github.run_id }}
        restore-keys: pawl-sim-${{ inputs.scenario }}-
    - name: Unpack the cache
      shell: bash
      run: |
        mkdir -p ~/.cache/pawl-sim
        read -ra as_owner <<<"${PAWL_AS_OWNER:-}"
        [ ! -e ~/pawl-sim-cache.tar ] || "${as_owner[@]}" tar --no-same-owner -xpf ~/pawl-sim-cache.tar -C ~/.cache
    - name: Simulate
      shell: bash
      env:
        SCENARIO: ${{ inputs.scenario }}
        RUNS: ${{ inputs.runs }}
        SHARD: ${{ inputs.shard }}
        ROUND: ${{ inputs.round }}
        OPTIONS: ${{ inputs.options }}
      run: |
        read -ra options <<<"$OPTIONS"
        status=0
        pawl-sim run "$SCENARIO" --seed "$((ROUND * RUNS))" --runs "$RUNS" --shard "$SHARD" \
          --json "shard-${SHARD%/*}.json" --junit "shard-${SHARD%/*}.xml" "${options[@]}" || status=$?
        # Exit codes 1 and 2 are verdicts. With several shards, `pawl-sim merge` gives the verdict for all together.
        [ "$status" -gt 2 ] || [ "${SHARD#*/}" = 1 ] || status=0
        exit "$status"
    - name: Pack the cache
      shell: bash
      run: |
        read -ra as_owner <<<"${PAWL_AS_OWNER:-}"
        "${as_owner[@]}" tar --format=posix -cf ~/pawl-sim-cache.tar -C ~/.cache pawl-sim
    - name: Keep the results, and each failure's timeline, trace and replay command
      if: always()
      uses: actions/upload-artifact@v4
      with:
        name: shard-${{ strategy.job-index }}
        # Credentials are masked in these files. Core files and disks would have them in the clear.
        path: |
          shard-*.json
          shard-*.xml
          pawl-failures/*.html
          pawl-failures/*/*.html
          pawl-failures/*/*.txt
          pawl-failures/*/*.edn
          pawl-failures/*/*.json
          pawl-failures/*/*.log
          pawl-failures/*/*.stack
