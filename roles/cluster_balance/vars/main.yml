---
__cluster_balance_options: "{{ {'trash_days': cluster_balance_trash_days | int} | combine(cluster_balance_migration) }}"
__cluster_balance_progress: {plan: __cluster_balance_plan, wave: __cluster_balance_wave, migrations: __cluster_balance_migrations}
