# Simulates a server or an application in four shards. Copy this to .github/workflows/, and action.yml to
# .github/actions/pawl-sim/. Put the wheel that ci/release builds into vendor/, and name your scenario and its packages below.
name: simulate
on: [push, pull_request]
permissions:
  contents: read
jobs:
  shard:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
      - run: pipx install vendor/pawl_bin-*.whl
      - run: sudo apt-get update && sudo apt-get install -y postgresql python3-psycopg2
      - uses: ./.github/actions/pawl-sim
        with:
          scenario: shop.textproto
          runs: 200
          shard: ${{ matrix.shard }}/4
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
        run: pawl-sim merge shard-*.json --junit results.xml --html campaign.html
      - name: Keep the JUnit report, and the page of all properties with their evidence
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: campaign
          path: |
            results.xml
            campaign.html
            pawl-failures/
