module pawl.example/pawl.git/real/clients/go

go 1.19
