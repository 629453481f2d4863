# Simulates a node under all faults, in four shards. Copy this to .github/workflows/, put the wheel that ci/release builds
# into vendor/, and name your node and its workload below.
name: simulate
on: [push, pull_request]
permissions:
  contents: read
env:
  NODE: python3 node.py
  WORKLOAD: lin-kv
  RUNS: 400
  # Each run of the workflow tries new seeds, and running it again repeats them.
  ROUND: ${{ github.run_number }}
jobs:
  shard:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    env:
      SHARD: ${{ matrix.shard }}
    steps:
      - uses: actions/checkout@v4
      - run: pipx install vendor/pawl_bin-*.whl
      - name: Simulate
        # Exit codes 1 and 2 are verdicts, which the next job gives for all shards together.
        run: |
          read -ra node <<<"$NODE"
          pawl-sim run --workload "$WORKLOAD" --nemesis all --seed "$((ROUND * RUNS))" --runs "$RUNS" \
            --shard "$SHARD/4" --json "shard-$SHARD.json" -- "${node[@]}" || [ $? -le 2 ]
      - name: Keep the results, and each failure's timeline, trace and replay command
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: shard-${{ matrix.shard }}
          # Credentials are masked in these files. Core files and disks would have them in the clear.
          path: |
            shard-*.json
            pawl-failures/*.html
            pawl-failures/*/*.html
            pawl-failures/*/*.txt
            pawl-failures/*/*.edn
            pawl-failures/*/*.json
            pawl-failures/*/*.log
            pawl-failures/*/*.stack
  verdict:
    needs: shard
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - run: pipx install vendor/pawl_bin-*.whl
      - uses: actions/download-artifact@v4
        with:
          pattern: shard-*
          merge-multiple: true
      - name: Merge
        run: pawl-sim merge shard-*.json --junit results.xml
      - name: Keep the JUnit report
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: junit
          path: results.xml
