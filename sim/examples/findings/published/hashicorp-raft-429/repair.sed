# Entries are cached only once they are stored.
s/^func (c \*LogCache) StoreLogs(.*/& if err := c.store.StoreLogs(logs); err != nil { return err }/
s/^\treturn c.store.StoreLogs(logs)/return nil/
